/** A command that blocks the event loop for seconds may delay other clients, but must cause no error, election or lost peer link. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { scaled } from "../depth.ts";
import { pause, report, TestCluster, until } from "./harness/cluster.ts";
import { RespError, type RespValue } from "./harness/resp-client.ts";

const NODES = [0, 1, 2];
const SLOW_MS = 4000;
const TEST_TIMEOUT_MS = 900_000;
const LOOP = "for i = 1, tonumber(ARGV[1]) do end";
const READ = `${LOOP} return 1`;
const WRITE = `redis.call('INCR', KEYS[1]) ${LOOP} return 1`;

let cluster: TestCluster;
/** The number of loop iterations that take about `SLOW_MS` on this machine. */
let iterations = 1_000_000;
const slowWrite = (key: string): string[] => ["EVAL", WRITE, "1", key, String(iterations)];
const slowRead = (): string[] => ["EVAL_RO", READ, "0", String(iterations)];

async function startCluster(settings: Record<string, string> = {}): Promise<void> {
  cluster = await TestCluster.start({ settings: { "gossip-port": "0", ...settings } });
  await cluster.newestLevel();
  expect(await cluster.call(0, "CONFIG", "SET", "busy-reply-threshold", "60000")).toBe("OK");
  // Loads the script in advance, because a read-only script runs through the Raft log until the node has cached it.
  expect(await cluster.call(0, "SCRIPT", "LOAD", READ)).toHaveLength(40);
  expect(await cluster.call(0, "ACL", "SETUSER", "app", "on", ">secret", "+@all", "~*")).toBe("OK");
  for (const node of NODES) {
    await until("the members ping each other", async () => {
      const metrics = await (await get(node, "/metrics")).text();
      return metrics.match(/^ferrite_probe_response_seconds\{/gm)?.length === 2;
    });
  }
}

beforeAll(async () => {
  await startCluster();
  // Calibrate the loop by the fastest of several runs, because the first runs include compilation and startup work.
  let perMs = 0;
  for (const targetMs of [250, 250, 400, 400, 400, 400, SLOW_MS]) {
    const startedMs = performance.now();
    expect(await cluster.call(0, ...slowWrite("calibration"))).toBe(1);
    perMs = Math.max(perMs, iterations / (performance.now() - startedMs));
    iterations = Math.ceil(perMs * targetMs);
    await cluster.caughtUp();
  }
}, TEST_TIMEOUT_MS);
afterAll(() => cluster.close());

function get(node: number, path: string): Promise<Response> {
  const { host, httpPort } = cluster.nodes[node];
  return fetch(`http://${host}:${httpPort}${path}`, { headers: { connection: "close" } });
}

/** Sends a pipeline on a new connection, and returns its errors. */
async function errorsOf(node: number, commands: readonly string[][]): Promise<string[]> {
  const client = await cluster.client(node);
  const replies: RespValue[] = await Promise.all(client.pipeline(commands));
  client.close();
  return replies.flat().flatMap((reply) => (reply instanceof RespError ? [reply.text] : []));
}

async function probe(node: number, path: string): Promise<string[]> {
  const response = await get(node, path);
  const text = await response.text();
  return response.ok ? [] : [text.replaceAll(/\[\+\].*\n/g, "")];
}

const OTHER_CLIENTS: Record<string, (node: number) => Promise<string[]>> = {
  read: (node) => errorsOf(node, [["PING"], ["GET", "k"]]),
  write: (node) =>
    errorsOf(node, [
      ["INCR", "k"],
      ["GET", "k"],
    ]),
  transaction: (node) => errorsOf(node, [["MULTI"], ["INCR", "k"], ["GET", "k"], ["EXEC"]]),
  linearizable: (node) =>
    errorsOf(node, [
      ["FERRITE.CONSISTENCY", "linearizable"],
      ["GET", "k"],
    ]),
  login: (node) => errorsOf(node, [["AUTH", "app", "secret"]]),
  livez: (node) => probe(node, "/livez"),
  readyz: (node) => probe(node, "/readyz"),
};

function terms(): Promise<unknown[]> {
  return Promise.all(NODES.map(async (node) => (await cluster.status(node)).get("term")));
}

/**
 * Runs `work`, which returns its errors, while other clients use every node. Expects no error for any client, no election and no
 * lost peer link.
 */
async function expectOnlyDelays(work: () => Promise<string[]>): Promise<void> {
  const termsBefore = await terms();
  const logLengths = NODES.map((node) => cluster.log(node).length);
  const errors: string[] = [];
  const longestMs: Record<string, number> = {};
  const timed = async (name: string, run: () => Promise<string[]>): Promise<void> => {
    const startedMs = performance.now();
    const found = await run().catch((error: unknown) => [String(error)]);
    errors.push(...found.map((text) => `${name}: ${text}`));
    longestMs[name] = Math.max(longestMs[name] ?? 0, Math.round(performance.now() - startedMs));
  };
  const working = timed("work", work);
  const others = NODES.flatMap((node) =>
    Object.entries(OTHER_CLIENTS).map(async ([name, run]) => {
      while (longestMs["work"] === undefined) {
        await timed(name, () => run(node));
        await pause(200);
      }
    }),
  );
  await Promise.all([working, ...others]);
  await cluster.caughtUp();
  report(`longest waits in ms: ${JSON.stringify(longestMs)}`);
  const lostLinks = NODES.flatMap(
    (node) =>
      cluster
        .log(node)
        .slice(logLengths[node])
        .match(/^.*A peer link was closed.*$/gm) ?? [],
  );
  expect({ errors: [...new Set(errors)], terms: await terms(), lostLinks }).toEqual({
    errors: [],
    terms: termsBefore,
    lostLinks: [],
  });
}

it(
  "consecutive slow writes cause no election and no error",
  { timeout: TEST_TIMEOUT_MS },
  async () => {
    const count = scaled(20);
    await expectOnlyDelays(async () => {
      const errors: string[] = [];
      for (let at = 0; at < count; at++)
        errors.push(...(await errorsOf(at % 3, [slowWrite("row")])));
      return errors;
    });
    for (const node of NODES) expect(await cluster.call(node, "GET", "row")).toBe(String(count));
  },
);

it(
  "pipelined slow writes succeed, although their total duration exceeds the nodes' timeouts",
  { timeout: TEST_TIMEOUT_MS },
  async () => {
    const pipeline = [slowWrite("queued"), slowWrite("queued"), ["GET", "queued"]];
    await expectOnlyDelays(async () =>
      (await Promise.all(NODES.map((node) => errorsOf(node, pipeline)))).flat(),
    );
    for (const node of NODES) expect(await cluster.call(node, "GET", "queued")).toBe("6");
  },
);

it("slow reads on the leader, or on all followers, cause no election", async () => {
  const leader = await cluster.leader();
  await expectOnlyDelays(() => errorsOf(leader, [slowRead()]));
  const followers = NODES.filter((node) => node !== leader);
  await expectOnlyDelays(async () =>
    (await Promise.all(followers.map((node) => errorsOf(node, [slowRead()])))).flat(),
  );
});

it("other requests wait instead of failing when a write takes longer than acl-max-staleness-ms", async () => {
  await cluster.close();
  await startCluster({ "acl-max-staleness-ms": "2000" });
  const commands = [["MULTI"], slowWrite("k"), ["GET", "k"], ["EXEC"], ["GET", "k"]];
  await expectOnlyDelays(() => errorsOf(0, commands));
});

it("a leader that is paused during a slow command is replaced", async () => {
  const leader = await cluster.leader();
  const reading = cluster.call(leader, ...slowRead());
  await pause(SLOW_MS / 8);
  process.kill(cluster.pid(leader), "SIGSTOP");
  const stoppedMs = performance.now();
  expect(await cluster.call((leader + 1) % 3, "SET", "k", "0")).toBe("OK");
  const failoverMs = performance.now() - stoppedMs;
  report(`failover took ${failoverMs.toFixed()} ms`);
  expect(failoverMs).toBeLessThan(SLOW_MS);
  process.kill(cluster.pid(leader), "SIGCONT");
  expect(await reading).toBe(1);
});
