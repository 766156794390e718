/**
 * Checks that HOTKEYS replies as it does in Redis 8.6, both at a follower and in a sharded cluster. Only timing values are left out
 * of the comparison.
 */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { RawClient, request } from "../../packages/node/test/server/redis/support/raw-client.ts";
import { type TestCluster, until } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { ShardedCluster } from "../e2e/harness/sharded-cluster.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";

const missing = missingRedis();
const START = "HOTKEYS START METRICS 1 NET";
const RESULTS = ["HOTKEYS STOP", "HOTKEYS GET"];

/** The ports of Redis and Ferrite. */
let ports: readonly [number, number];

async function connect(port: number): Promise<RawClient> {
  const client = await RawClient.connect(port);
  onTestFinished(() => client.destroy());
  return client;
}

/** Removes the times from a reply of HOTKEYS GET or INFO hotkeys. The length of the INFO text depends on the digits of its time. */
function withoutTimes(reply: string): string {
  return reply
    .replaceAll(/(-us|-ms)\r\n:\d+/g, "$1")
    .replace(/^([$=])\d+(.*hotkeys-cmd-cpu-time:)\d+/s, "$1$2");
}

/** Sends each line as a request, with its words separated by spaces. Returns the replies with all timing values removed. */
async function replies(
  port: number,
  protocol: string,
  lines: readonly string[],
): Promise<string[]> {
  const client = await connect(port);
  await client.ask("HELLO", protocol);
  for (const line of ["HOTKEYS STOP", "HOTKEYS RESET"]) await client.ask(...line.split(" "));
  const texts = [];
  for (const line of lines) {
    const reply = await client.ask(...line.split(" "));
    texts.push(`${line} -> ${withoutTimes(reply)}`);
  }
  return texts;
}

async function expectSame(protocol: string, lines: readonly string[]): Promise<void> {
  const [redis, ferrite] = ports;
  expect(await replies(ferrite, protocol, lines)).toEqual(await replies(redis, protocol, lines));
}

/**
 * For each ending, returns requests that start a tracking session with `prefix` and that ending, stop it, read its results and
 * reset it.
 */
function starts(prefix: string, endings: readonly string[]): string[] {
  return endings.flatMap((ending) => [`${prefix} ${ending}`.trim(), ...RESULTS, "HOTKEYS RESET"]);
}

/** Runs the requests in a session that tracks only CPU time, and returns the keys in the order in which `by-cpu-time-us` ranks them. */
async function keysByCpu(port: number, lines: readonly string[]): Promise<string[]> {
  const all = await replies(port, "2", ["HOTKEYS START METRICS 1 CPU", ...lines, ...RESULTS]);
  const [, keys] = all.at(-1)!.split("by-cpu-time-us");
  return [...keys.matchAll(/\r\n(\w+)\r\n:\d+/g)].map(([, key]) => key);
}

describe.skipIf(missing !== null)("HOTKEYS in a cluster without shards", () => {
  let redis: RedisServer;
  let cluster: TestCluster;
  let leader: number;
  beforeAll(async () => {
    const [port] = await freePorts(1);
    redis = await startRedis(port);
    cluster = await acquireSharedCluster();
    leader = await cluster.leader();
    ports = [port, cluster.nodes[(leader + 1) % 3].port];
  });
  afterAll(async () => {
    await redis.stop();
    await releaseSharedCluster();
  });

  describe.each(["2", "3"])("matches Redis in RESP%s", (protocol) => {
    test("when it validates the arguments of START", async () => {
      const metrics =
        "|METRICS|COUNT 1|METRICS 0|METRICS 3 CPU NET X|METRICS x|METRICS 1|METRICS 2 CPU|METRICS 1 X|METRICS 2 X CPU|metrics 2 net cpu|METRICS 2 CPU CPU|METRICS 2 NET NET|METRICS 1 CPU NET";
      const options =
        "COUNT|COUNT 0|COUNT 64|COUNT 65|COUNT 1.5|COUNT 01|count 1 COUNT 2|DURATION 0|DURATION -1|DURATION 1000000|DURATION 1000001|SAMPLE 0|SAMPLE 2147483647|SAMPLE 2147483648|SAMPLE 99999999999999999999|SLOTS|SLOTS 1 1|X 1";
      await expectSame(protocol, [
        ...starts("HOTKEYS START", metrics.split("|")),
        ...starts(START, options.split("|")),
      ]);
    });

    test("when a tracking session is started, stopped and reset", async () => {
      const inspection = ["HOTKEYS GET", "INFO hotkeys"];
      const wrong = ["HOTKEYS", "HOTKEYS X", "HOTKEYS GET X", "HOTKEYS STOP X", "HOTKEYS RESET X"];
      await expectSame(protocol, [
        ...wrong,
        ...inspection,
        "HOTKEYS STOP",
        "HOTKEYS RESET",
        START,
        START,
        "HOTKEYS START X",
        "HOTKEYS RESET",
        "CONFIG RESETSTAT",
        ...inspection,
        "HOTKEYS STOP",
        "HOTKEYS STOP",
        ...inspection,
        "HOTKEYS RESET",
        ...inspection,
      ]);
    });

    test("in the network bytes that it counts for reads, writes, errors and scripts", async () => {
      const script = "EVAL redis.call('SET','undeclared',1);return(ARGV[1]) 1 declared argument";
      await expectSame(protocol, [
        "FLUSHALL",
        `${START} COUNT 7`,
        "PING",
        "DBSIZE",
        "SPUBLISH channel message",
        `SET big ${"x".repeat(200_000)}`,
        "GET big",
        "GET big",
        "LPUSH big 1",
        "MSET a 1 bb 22",
        "MGET a a bb",
        "WATCH a",
        "UNWATCH",
        "HSET hash f v",
        "HGETALL hash",
        "RPUSH list e",
        "BLPOP list 0",
        script,
        "EVAL_RO return(1) 1 readonly",
        "GET light",
        "SELECT 1",
        "GET a",
        ...RESULTS,
      ]);
    });

    test("in the flags, ACL categories and tips that COMMAND INFO lists for its subcommands", async () => {
      const names = ["start", "stop", "get", "reset", "help"];
      await expectSame(
        protocol,
        names.map((name) => `COMMAND INFO hotkeys|${name}`),
      );
    });
  });

  // This test does not compare with Redis 8.6, whose byte counts inside a transaction do not match the actual sizes of the requests
  // and replies.
  test.each(["SET written v", "EXISTS written"])(
    "counts each command of a transaction that begins with %s",
    async (first) => {
      const lines = ["DEL written", START, "MULTI", first, "GET r", "EXEC", ...RESULTS];
      const results = (await replies(ports[1], "2", lines)).at(-1)!;
      expect(results).toMatch(
        /by-net-bytes\r\n\*4\r\n\$7\r\nwritten\r\n:\d+\r\n\$1\r\nr\r\n:25\r\n$/,
      );
    },
  );

  test.each([
    { waits: ["BLPOP", "k", "0"], feeds: ["RPUSH", "k", "element"] },
    { waits: ["XREAD", "BLOCK", "0", "STREAMS", "k", "0"], feeds: ["XADD", "k", "1-1", "f", "v"] },
  ])(
    "counts a blocked $waits.0 once, including the bytes of its reply",
    async ({ waits, feeds }) => {
      await replies(ports[1], "2", ["DEL k", START]);
      const [waiter, feeder] = [await connect(ports[1]), await connect(ports[1])];
      const served = waiter.ask(...waits);
      await until("the client is blocked", async () =>
        (await feeder.ask("INFO", "clients")).includes("blocked_clients:1"),
      );
      const replied = (await feeder.ask(...feeds)) + (await served);
      const bytes = request(...waits).length + request(...feeds).length + replied.length;
      expect(await feeder.ask("HOTKEYS", "GET")).toContain(`*2\r\n$1\r\nk\r\n:${bytes}\r\n`);
    },
  );

  test("ranks the key of the slowest command first by CPU time", async () => {
    // The times include any wait for a core, so the script has to take far longer than such a wait.
    const lines = ["GET a", "EVAL for\ti=1,3e7\tdo\tend 1 slow", "SET b 1"];
    const keys = await keysByCpu(ports[1], lines);
    expect(keys[0]).toBe("slow");
    expect(keys.toSorted()).toEqual(["a", "b", "slow"]);
  });

  test("counts only the requests of the node's own clients", async () => {
    await replies(ports[1], "2", [START]);
    await cluster.call(leader, "SET", "elsewhere", "1");
    await cluster.caughtUp();
    expect(await cluster.call(leader, "HOTKEYS", "GET")).toBeNull();
    const [fields] = (await cluster.call((leader + 1) % 3, "HOTKEYS", "GET")) as unknown[][];
    expect(fields.slice(-2)).toEqual(["by-net-bytes", []]);
  });

  test("is refused in scripts, and for a user without @admin unless the subcommand is granted", async () => {
    const [fromScript, , , denied, , , , granted] = await replies(ports[1], "2", [
      "EVAL return(redis.call('HOTKEYS','GET')) 0",
      "ACL SETUSER app on nopass +@all -@admin",
      "AUTH app x",
      "HOTKEYS GET",
      "RESET",
      "ACL SETUSER app +hotkeys|get",
      "AUTH app x",
      "HOTKEYS GET",
    ]);
    expect(fromScript).toContain("not allowed from script");
    expect(denied).toContain("-NOPERM");
    expect(granted).toBe("HOTKEYS GET -> $-1\r\n");
  });
});

describe.skipIf(missing !== null)("HOTKEYS in a sharded cluster", () => {
  let redis: RedisServer;
  let cluster: ShardedCluster;
  beforeAll(async () => {
    const [port, busPort] = await freePorts(2);
    const options = `--cluster-enabled yes --cluster-port ${busPort} --cluster-require-full-coverage no`;
    redis = await startRedis(port, null, options.split(" "));
    const client = await RawClient.connect(port);
    await client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
    cluster = await ShardedCluster.start({ nodes: 1 });
    await until("Redis serves its slots", async () =>
      (await client.ask("CLUSTER", "INFO")).includes("cluster_state:ok"),
    );
    client.destroy();
    ports = [port, cluster.shards[0].nodes[0].port];
  });
  afterAll(async () => {
    await redis.stop();
    await releaseSharedCluster();
  });

  test.each(["2", "3"])(
    "validates and reports the SLOTS option as Redis does, in RESP%s",
    async (protocol) => {
      const slots =
        "0|16385|x|1|2 1|1 -1|1 x|1 16384|2 1 1|1 8192|2 9000 9000|1 1 SLOTS 1 2|1 1 2|4 5 3 4 9 SAMPLE 2|2 0 8191 COUNT 3";
      await expectSame(protocol, [
        ...starts(START, ["", "SAMPLE 3"]),
        ...starts("HOTKEYS START METRICS 2 CPU NET SLOTS", slots.split("|")),
      ]);
    },
  );

  test("counts only the keys in the selected hash slots", async () => {
    // The keys "b" and "{b}2" are in hash slot 3300, and "c" is in slot 7365.
    const requests = ["SET b 1", "MGET b {b}2", "SET c 1", "GET c"];
    await expectSame("3", [`${START} SLOTS 1 3300`, ...requests, ...RESULTS]);
  });
});
