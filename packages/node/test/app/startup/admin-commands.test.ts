/** Tests SAVE, SHUTDOWN and other administrative commands against a running node. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";
import { until } from "../../server/redis/support/until.ts";

let directory: string;
let node: NodeHandle;
let client: RawClient;

async function start(more: Readonly<Record<string, string>> = {}): Promise<void> {
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    "http-port": "no",
    bind: "127.0.0.1",
    "enable-debug-command": "local",
    ...more,
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  node = await startNode({ config: parseConfig({ flags }, host).config });
  client = await connect();
}

function connect(): Promise<RawClient> {
  return RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
}

async function info(field: string): Promise<string> {
  const text = await client.ask("INFO", "everything");
  return new RegExp(`^${field}:(.*)\r$`, "m").exec(text)?.[1] ?? "none";
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-running-"));
});
afterEach(async () => {
  client.destroy();
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

it("SAVE writes a snapshot before it replies, BGSAVE writes one soon after it replies, and LASTSAVE never decreases", async () => {
  await start();
  await client.ask("SET", "k", "v");
  const before = Number((await client.ask("LASTSAVE")).slice(1));
  const written = node.replica.appliedIndex();
  expect(await client.ask("SAVE")).toBe("+OK\r\n");
  expect(node.replica.snapshotIndex()).toBeGreaterThanOrEqual(written);
  const saves = Number(await info("rdb_saves"));
  expect(saves).toBeGreaterThan(0);
  await client.ask("SET", "k", "w");
  const writtenLater = node.replica.appliedIndex();
  expect(await client.ask("BGSAVE")).toBe("+Background saving started\r\n");
  await until(() => node.replica.snapshotIndex() >= writtenLater);
  expect(Number(await info("rdb_saves"))).toBeGreaterThan(saves);
  expect(await info("rdb_last_bgsave_status")).toBe("ok");
  expect(Number((await client.ask("LASTSAVE")).slice(1))).toBeGreaterThanOrEqual(before);
  expect(await client.ask("BGREWRITEAOF")).toBe(
    "+Background append only file rewriting started\r\n",
  );
  expect(await client.ask("DEBUG", "RELOAD")).toBe("+OK\r\n");
});

it("SLOWLOG records a blocking command only once the command replies, and excludes the time spent blocked", async () => {
  await start({ "slowlog-log-slower-than": "0" });
  const waiting = await connect();
  const id = (await waiting.ask("CLIENT", "ID")).slice(1, -2);
  for (const [request, end] of [
    ["BLPOP l 0", "RPUSH l a"],
    ["XREAD BLOCK 0 STREAMS s $", "XADD s 1-1 f v"],
    ["BLPOP l 0", `CLIENT UNBLOCK ${id}`],
  ]) {
    const [name] = request.split(" ");
    const entry = new RegExp(`:(\\d+)\r\n\\*\\d\r\n\\$5\r\n${name}\r\n`, "g");
    const logged = async (): Promise<number[]> => {
      const entries = await client.ask("SLOWLOG", "GET", "-1");
      return [...entries.matchAll(entry)].map(([, microseconds]) => Number(microseconds));
    };
    await client.ask("SLOWLOG", "RESET");
    const sentAtMs = performance.now();
    waiting.send(request);
    while ((await info("blocked_clients")) !== "1");
    const begunAtMs = performance.now();
    expect(await logged()).toEqual([]);
    await until(() => performance.now() - begunAtMs > 50);
    const endsAtMs = performance.now();
    await client.ask(...end.split(" "));
    await waiting.reply();
    const waitedMs = endsAtMs - begunAtMs;
    const allMs = performance.now() - sentAtMs;
    const [microseconds, ...more] = await logged();
    expect(more).toEqual([]);
    expect(microseconds).toBeGreaterThan(0);
    // The execution may be slow on a busy machine, but cannot exceed the total time minus the blocked time.
    expect(microseconds / 1000).toBeLessThan(allMs - waitedMs);
  }
  waiting.destroy();
});

it("ROLE, SLOWLOG, command statistics and LATENCY report real values", async () => {
  await start({ "slowlog-log-slower-than": "0", "latency-monitor-threshold": "1" });
  await client.ask("SET", "k", "v");
  expect(await client.ask("ROLE")).toMatch(/^\*3\r\n\$6\r\nmaster\r\n:\d+\r\n\*0\r\n$/);
  expect(await client.ask("SLOWLOG", "GET")).toContain("$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n");
  expect(await info("cmdstat_set")).toMatch(/^calls=1,usec=[1-9]/);
  expect(await info("latency_percentiles_usec_set")).toMatch(/^p50=\d+\.\d{3},p99=.*,p99\.9=/);
  const startedAtMs = performance.now();
  expect(await client.ask("LATENCY", "RESET")).toMatch(/^:\d+\r\n$/);
  await client.ask("DEBUG", "SLEEP", "0.02");
  // A busy machine may sleep longer than requested, but no command can take longer than the total elapsed time.
  const tookMs = performance.now() - startedAtMs;
  const history = await client.ask("LATENCY", "HISTORY", "command");
  const slowestMs = Number(/:\d{10}\r\n:(\d+)\r\n$/.exec(history)?.[1]);
  expect(slowestMs).toBeGreaterThanOrEqual(20);
  expect(slowestMs).toBeLessThanOrEqual(tookMs);
});

it("MONITOR shows an EVAL before the commands that its script runs, and an EXEC after the commands of its transaction", async () => {
  await start();
  const monitor = await connect();
  await monitor.ask("MONITOR");
  const script = "redis.call('SET', KEYS[1], 'a\\nb'); return redis.call('GET', KEYS[1])";
  await client.ask("EVAL", script, "1", "k");
  for (const words of [["MULTI"], ["SET", "k", "v"], ["GET", "k"], ["EXEC"]]) {
    await client.ask(...words);
  }
  for (const words of [["MULTI"], ["GET", "k"], ["EXEC"]]) await client.ask(...words);
  const lines: string[] = [];
  while (lines.length < 10) lines.push((await monitor.reply()).trimEnd());
  expect(
    lines.map((line) => line.replace(/^\+\d+\.\d{6} \[0 127[^\]]*\] |^\+\d+\.\d{6} /, "")),
  ).toEqual([
    `"EVAL" "${script.replace("\\", "\\\\")}" "1" "k"`,
    '[0 lua] "SET" "k" "a\\nb"',
    '[0 lua] "GET" "k"',
    '"MULTI"',
    '"SET" "k" "v"',
    '"GET" "k"',
    '"EXEC"',
    '"MULTI"',
    '"GET" "k"',
    '"EXEC"',
  ]);
  monitor.destroy();
});

it("MONITOR shows the database that a script has selected", async () => {
  await start();
  const monitor = await connect();
  await monitor.ask("MONITOR");
  for (const reading of ["", "_RO"]) {
    await client.ask(`EVAL${reading}`, "redis.call('SELECT', 5); redis.call('GET', 'k')", "0");
    await client.ask("PING");
    const shown: string[] = [];
    while (shown.length < 4) shown.push(/\[(\d+ l?)/.exec(await monitor.reply())![1]);
    expect(shown).toEqual(["0 ", "5 l", "5 l", "0 "]);
  }
  monitor.destroy();
});

it("a DEBUG command inside MULTI does not change the selected database for the commands after it", async () => {
  await start();
  for (const debug of ["DEBUG DIGEST", "DEBUG DIGEST-VALUE k", "DEBUG OBJECT k"]) {
    for (const request of ["SELECT 3", "SET k v", "MULTI", debug, "SET after 1", "EXEC"]) {
      await client.ask(...request.split(" "));
    }
    expect(await client.ask("DEL", "after"), debug).toBe(":1\r\n");
  }
});

it("expired keys are not deleted after DEBUG SET-ACTIVE-EXPIRE 0", async () => {
  await start();
  await client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
  await client.ask("SET", "k", "v", "PX", "1");
  // Wait longer than the interval of active expiry, which would delete the key if it were still enabled.
  await new Promise((resolve) => setTimeout(resolve, 250));
  expect(await client.ask("EXISTS", "k")).toBe(":0\r\n");
  expect(await client.ask("DBSIZE")).toBe(":1\r\n");
  await client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "1");
  await until(() => node.replica.keyspace.size === 0);
});

it("SHUTDOWN SAVE writes a snapshot and stops the node without an error", async () => {
  await start();
  await client.ask("SET", "k", "v");
  const other = await connect();
  const written = node.replica.appliedIndex();
  client.send("SHUTDOWN SAVE");
  expect(await client.rest()).toBe("");
  expect(await node.stopped).toBeNull();
  expect(node.replica.snapshotIndex()).toBeGreaterThanOrEqual(written);
  await other.closed;
});

it("SHUTDOWN can be aborted during the shutdown delay, and SHUTDOWN NOW skips the delay", async () => {
  await start({ "shutdown-delay-ms": "60000" });
  const other = await connect();
  client.send("SHUTDOWN");
  await until(() => node.notReady() !== null);
  expect(await other.ask("SET", "k", "served")).toBe("+OK\r\n");
  expect(await other.ask("SHUTDOWN", "ABORT")).toBe("+OK\r\n");
  expect(await client.reply()).toBe("-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
  expect(node.notReady()).toBeNull();
  expect(await other.ask("SHUTDOWN", "ABORT")).toBe("-ERR No shutdown in progress.\r\n");
  client.send("SHUTDOWN NOSAVE NOW");
  expect(await node.stopped).toBeNull();
  other.destroy();
});
