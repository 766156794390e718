/** The steps of `pnpm bench migration`. */
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { REDIS_SERVER } from "../../compat/redis-server.ts";
import { FERRITE, pause, TestCluster } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";

const STEP_TIMEOUT_MS = 600_000;
const TICK_MS = 20;
const HOST = "127.0.0.1";
const LARGE = ["events", "tasks", "scores"];
/** The importer's user. A DUMP of a large key is refused, which fails the import. */
const USER =
  "user mover on nopass ~* +@read -dump +psync +replconf +command +info +select +function|list " +
  "+config|get +config|set +config|rewrite +client|pause +client|unpause +client|list (+dump ~bull:* ~session:*)";
const FILL = `for at = tonumber(ARGV[1]), tonumber(ARGV[2]) do
  redis.call('XADD', 'events', '*', 'body', 'event ' .. at .. string.rep('.', 40))
  redis.call('RPUSH', 'tasks', 'task ' .. at .. string.rep('.', 40))
  redis.call('ZADD', 'scores', at, 'player:' .. at)
end`;

export interface MigrationResult {
  readonly pausedMs: number;
  readonly writesPerSecond: number;
  readonly jobs: number;
  readonly seconds: number;
}

/** Every second write is not idempotent, so a write that is lost or replayed twice changes the result. */
function writeOf(at: number, elements: number): string[] {
  const writes = [
    ["xadd", "events", "*", "body", `new ${at}`],
    ["rpush", "tasks", `new ${at}`],
    ["zincrby", "scores", "1.5", `player:${(at * 7919) % elements}`],
    ["set", `session:${at % 5000}`, String(at), "ex", "30"],
    ["lmove", "tasks", "tasks", "left", "right"],
    ["incr", "count"],
  ];
  return writes[at % writes.length];
}

/** @throws if the cutover fails or the sides differ */
export async function runMigration(
  elements: number,
  writesPerSecond: number,
  log: (line: string) => void,
): Promise<MigrationResult> {
  const cluster = await TestCluster.start();
  const children: ChildProcess[] = [];
  const clients: Redis[] = [];
  const load = { isWanted: true, writes: 0, jobs: 0 };
  // Errors are ignored, because every client loses its connection at some point.
  const ignore = (): void => undefined;
  const connect = (options: object): Redis => {
    const client = new Redis({ host: HOST, maxRetriesPerRequest: null, ...options }).on(
      "error",
      ignore,
    );
    clients.push(client);
    return client;
  };
  const startServer = (
    port: number,
    lines: readonly string[],
    ...flags: string[]
  ): ChildProcess => {
    const folder = join(cluster.directory, `redis-${port}`);
    mkdirSync(folder);
    const path = join(folder, "redis.conf");
    writeFileSync(path, [`port ${port}`, `bind ${HOST}`, `dir ${folder}`, ...lines].join("\n"));
    children.push(spawn(REDIS_SERVER, [path, ...flags], { stdio: "ignore" }));
    return children.at(-1)!;
  };
  const seen = { output: "", errors: "", hasExited: false };
  const startMs = performance.now();
  const seconds = (): number => Math.round((performance.now() - startMs) / 1000);
  const waitFor = async (what: string, isDone: () => boolean | Promise<boolean>): Promise<void> => {
    for (const endMs = Date.now() + STEP_TIMEOUT_MS; !(await isDone()); await pause(50)) {
      assert(
        !seen.hasExited && Date.now() < endMs,
        `not seen: ${what}\n${seen.errors}${seen.output}`,
      );
    }
    log(`${seconds()} s: ${what}`);
  };
  try {
    const ports = await freePorts(3);
    const settings = ['save ""', "repl-diskless-sync-delay 0", "repl-backlog-size 64mb", USER];
    const primary = startServer(ports[0], settings);
    const [first, second, sentinel] = ports.map((port) => connect({ port }));
    for (let at = 0; at < elements; at += 10_000) {
      await first.eval(FILL, 0, at, Math.min(at + 10_000, elements) - 1);
    }
    startServer(ports[1], [...settings, `replicaof ${HOST} ${ports[0]}`]);
    await waitFor("the source is filled", async () =>
      (await second.info()).includes("link_status:up"),
    );
    const monitor = [
      `sentinel monitor shop ${HOST} ${ports[0]} 1`,
      "sentinel down-after-milliseconds shop 3000",
    ];
    startServer(ports[2], monitor, "--sentinel");
    await waitFor("Sentinel knows the replica", async () =>
      (await sentinel.info()).includes("slaves=1"),
    );

    const monitored = { sentinels: [{ host: HOST, port: ports[2] }], name: "shop" };
    const writer = connect(monitored);
    const queue = new Queue("mail", { connection: connect(monitored) }).on("error", ignore);
    const work = (): Promise<number> => Promise.resolve(load.jobs++);
    const worker = new Worker("mail", work, { connection: connect(monitored) }).on("error", ignore);
    const loadFromMs = performance.now();
    let sent = 0;
    const timer = setInterval(() => {
      const due = load.isWanted ? ((performance.now() - loadFromMs) * writesPerSecond) / 1000 : 0;
      const writes: string[][] = [];
      while (sent < due) writes.push(writeOf(sent++, elements));
      if (writes.length === 0) return;
      writer
        .pipeline(writes)
        .exec()
        .then(() => (load.writes += writes.length), ignore);
      queue.add("welcome", { sent }, { removeOnComplete: 100 }).catch(ignore);
    }, TICK_MS).unref();

    await cluster.newestLevel();
    const leader = await cluster.leader();
    const signal = join(cluster.directory, "switch-now");
    const from = ["--from", "redis://mover@shop", "--from-sentinel", `redis://${HOST}:${ports[2]}`];
    const words = [
      "import",
      ...from,
      "--port",
      String(cluster.nodes[leader].port),
      "--cutover-when",
      signal,
      "--json",
    ];
    const env = { ...process.env, FERRITE_FROM_PASSWORD: "unused" };
    const importer = spawn(process.execPath, [FERRITE, ...words], { env });
    children.push(importer);
    importer.stdout.on("data", (bytes: Buffer) => (seen.output += bytes.toString()));
    importer.stderr.on("data", (bytes: Buffer) => (seen.errors += bytes.toString()));
    const exited = once(importer, "close").finally(() => (seen.hasExited = true));
    log(`${seconds()} s: the import begins`);
    await waitFor("all keys are copied", () => seen.errors.includes("all keys are copied"));

    // The importer is connected to the leader, so it loses the replies to its writes in flight.
    await cluster.end(leader, "SIGKILL");
    cluster.spawn(leader);
    primary.kill("SIGKILL");
    await cluster.ready(leader);
    await waitFor("the importer follows the new primary", () =>
      seen.errors.includes(`primary ${HOST}:${ports[1]}`),
    );
    const target = connect({ port: cluster.nodes[leader].port });
    const countOf = async (side: Redis): Promise<number> =>
      Number(await side.get("count").catch(() => 0));
    await waitFor("the importer has caught up", async () => {
      const [theirs, ours] = await Promise.all([second, target].map(countOf));
      return (
        sent - load.writes < writesPerSecond / 2 && Math.abs(theirs - ours) < writesPerSecond / 20
      );
    });
    writeFileSync(signal, "");
    await waitFor("the cutover has a result", () => seen.output.endsWith("\n"));
    const achieved = Math.round((1000 * load.writes) / (performance.now() - loadFromMs));
    const { cutover } = JSON.parse(seen.output) as {
      cutover: { verified: boolean; pausedMs: number };
    };
    assert(cutover.verified, seen.output);

    load.isWanted = false;
    clearInterval(timer);
    void worker.close(true).catch(ignore);
    for (const client of clients) if (client !== second && client !== target) client.disconnect();
    await second.call("CLIENT", "KILL", "TYPE", "normal");
    rmSync(signal);
    const [code] = (await exited) as [number];
    assert.equal(code, 0, seen.errors);
    assert.equal(await countOf(target), await countOf(second));
    assert.deepEqual(
      await second
        .call("ACL", "LOG")
        .then(String)
        .then((text) => LARGE.filter((key) => text.includes(`,${key},`))),
      [],
    );
    // The source refuses writes, so this comparison reads every element of the large keys.
    const sides = [
      "--from",
      `redis://${HOST}:${ports[1]}`,
      "--port",
      String(cluster.nodes[leader].port),
    ];
    const comparison = spawn(process.execPath, [FERRITE, "import", ...sides, "--compare"], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    children.push(comparison);
    let verdict = "";
    comparison.stdout.on("data", (bytes: Buffer) => (verdict += bytes.toString()));
    assert.deepEqual(await once(comparison, "close"), [0, null], verdict);
    log(`${seconds()} s: ${verdict}${seen.errors}`);
    return {
      pausedMs: cutover.pausedMs,
      writesPerSecond: achieved,
      jobs: load.jobs,
      seconds: seconds(),
    };
  } finally {
    load.isWanted = false;
    for (const client of clients) client.disconnect();
    for (const child of children) child.kill("SIGKILL");
    await cluster.close();
  }
}
