/** Runs common Redis tools and client libraries against a running cluster. */
import { Redis as IoRedis } from "ioredis";
import { createClient } from "redis";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { findProgram, runProgram } from "../e2e/harness/program.ts";
import { runForAWhile } from "./cluster-tool-runs.ts";

const REDIS_CLI = findProgram("redis-cli");
const REDIS_BENCHMARK = findProgram("redis-benchmark");
const skipTools = (REDIS_CLI === null || REDIS_BENCHMARK === null) && process.env["CI"] !== "true";
if (skipTools) process.stderr.write("skipped: redis-tools are not installed\n");

const KEYS = 50;
const COLLECTIONS = [
  ["RPUSH", "tool:list", "a", "b", "c"],
  ["SADD", "tool:set", "a", "b"],
  ["HSET", "tool:hash", "a", "1", "b", "2"],
  ["ZADD", "tool:zset", "1", "a"],
  ["XADD", "tool:stream", "*", "a", "b"],
];
/** The tests that redis-benchmark runs by default. */
const BENCHMARKS = [
  "PING_INLINE PING_MBULK SET GET INCR LPUSH RPUSH LPOP RPOP SADD HSET SPOP ZADD ZPOPMIN".split(
    " ",
  ),
  "LPUSH (needed to benchmark LRANGE)",
  [100, 300, 500, 600].map((count) => `LRANGE_${count} (first ${count} elements)`),
  "MSET (10 keys)",
].flat();

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await acquireSharedCluster();
  const client = await cluster.client(0);
  const sets = Array.from({ length: KEYS }, (_, at) => ["SET", `tool:${at}`, "v".repeat(at + 1)]);
  await Promise.all(client.pipeline([...sets, ...COLLECTIONS]));
  client.close();
  await cluster.caughtUp();
});
afterAll(async () => {
  await releaseSharedCluster();
});

function port(node: number): string {
  return String(cluster.nodes[node].port);
}

describe.skipIf(skipTools)("redis-cli", () => {
  async function cli(words: readonly string[], input = "", node = 1): Promise<string> {
    const result = await runProgram(REDIS_CLI!, ["-p", port(node), ...words], { input });
    expect(result.exitCode, result.errorOutput).toBe(0);
    return result.output;
  }

  test("starts, and shows help for a command and for a group", async () => {
    const output = await cli(
      ["--no-raw"],
      "help get\nhelp @string\nhello 3\nget nosuch\nselect 0\nquit\n",
    );
    expect(output).toContain("Returns the string value of a key");
    expect(output).toContain("Appends bytes to a string");
    expect(output).toContain("proto");
    expect(output).toContain("(nil)");
  });

  test("shows every reply with its type, in RESP2 and RESP3", async () => {
    for (const protocol of ["-2", "-3"]) {
      const input = "set shown 1\nincr shown\nget shown\nget nosuch\nnosuch\nmget shown nosuch\n";
      const output = await cli([protocol, "--no-raw"], input);
      expect(output.split("\n").map((line) => line.trimEnd())).toEqual([
        "OK",
        "(integer) 2",
        '"2"',
        "(nil)",
        "(error) ERR unknown command 'nosuch'",
        '1) "2"',
        "2) (nil)",
        "",
      ]);
    }
  });

  test.each([0, 1, 2])(
    "covers all keys with --scan, --bigkeys and --memkeys on node %i",
    async (node) => {
      const found = await cli(["--scan", "--pattern", "tool:*"], "", node);
      expect(new Set(found.trim().split("\n")).size).toBe(KEYS + COLLECTIONS.length);
      const sizes = await cli(["--bigkeys"], "", node);
      expect(sizes).toContain(`Biggest string found '"tool:${KEYS - 1}"' has ${KEYS} bytes`);
      expect(sizes).toContain(`Biggest   list found '"tool:list"' has 3 items`);
      expect(sizes).toContain("1 streams with 1 entries");
      expect(sizes).not.toMatch(/error|warning/i);
      const memory = await cli(["--memkeys", "--memkeys-samples", "0"], "", node);
      expect(memory).toMatch(/Biggest string found '"tool:\d+"' has \d+ bytes/);
      expect(memory).toMatch(/Biggest stream found '"tool:stream"' has \d+ bytes/);
      expect(memory).not.toMatch(/failed|error/i);
    },
  );

  test("does a mass insertion with --pipe, and counts the errors", async () => {
    const lines = Array.from({ length: 2000 }, (_, at) => `SET pipe:${at} ${at}\r\n`).join("");
    expect(await cli(["--pipe"], lines)).toContain("errors: 0, replies: 2000");
    const broken = "SET pipe:a 1\r\nINCR pipe:a x\r\nSET pipe:b 2\r\n";
    const result = await runProgram(REDIS_CLI!, ["-p", port(2), "--pipe"], { input: broken });
    expect(result.output).toContain("errors: 1, replies: 3");
  });

  test("keeps reporting with --latency-history and --stat until it is killed", async () => {
    const latency = await runForAWhile(REDIS_CLI!, {
      words: ["-p", port(0), "--raw", "--latency-history", "-i", "1"],
      until: /^\d+ \d+ \d+\.\d+ \d+/m,
    });
    expect(latency).toMatch(/^\d+ \d+ \d+\.\d+ \d+/m);
    const lines = await runForAWhile(REDIS_CLI!, {
      words: ["-p", port(0), "--stat", "-i", "0.02"],
      // redis-cli buffers piped output in blocks of 4 KiB, so the interval is short in order to fill a block quickly.
      until: /(\n\d+ .*){3}/,
    });
    const [, keys, memory, clients, blocked] = /\n(\d+) +([\d.]+[BKMG]) +(\d+) +(\d+)/.exec(lines)!;
    expect(Number(keys)).toBeGreaterThanOrEqual(KEYS);
    expect(memory).not.toBe("0B");
    expect(Number(clients)).toBeGreaterThanOrEqual(1);
    expect(blocked).toBe("0");
  });
});

describe.skipIf(skipTools)("redis-benchmark", () => {
  test.each([
    ["one request at a time", 0, []],
    ["pipelines", 1, ["-P", "16"]],
    ["random keys", 2, ["-r", "1000"]],
    ["RESP3", 2, ["-3"]],
  ])("runs all its tests with %s without an error", async (_name, node, more) => {
    const words = ["-p", port(node), "-q", "-n", "1000", "-c", "50", ...more];
    const result = await runProgram(REDIS_BENCHMARK!, words);
    expect(result.exitCode, result.errorOutput).toBe(0);
    expect(result.output + result.errorOutput).not.toMatch(/error|warning/i);
    const lines = result.output.replaceAll("\r", "\n").split("\n");
    const done = lines.filter((line) => line.includes("requests per second"));
    expect(done.map((line) => line.slice(0, line.indexOf(":")))).toEqual(BENCHMARKS);
  });
});

describe("Client libraries work with a cluster:", () => {
  test("ioredis passes its INFO ready check, sets its name and selects its database", async () => {
    const redis = new IoRedis({
      port: Number(port(1)),
      enableReadyCheck: true,
      connectionName: "reports",
      db: 0,
      maxRetriesPerRequest: 0,
      retryStrategy: () => null,
    });
    const errors: unknown[] = [];
    redis.on("error", (error) => errors.push(error));
    await new Promise((resolve) => redis.once("ready", resolve));
    expect(await redis.client("GETNAME")).toBe("reports");
    expect(await redis.client("INFO")).toMatch(/ name=reports .* lib-name=ioredis/);
    expect(await redis.get("tool:0")).toBe("v");
    redis.disconnect();
    expect(errors).toEqual([]);
  });

  test.each([2, 3] as const)(
    "node-redis over RESP%i sets its name and selects its database",
    async (RESP) => {
      const client = createClient({
        RESP,
        name: "orders",
        database: 0,
        clientInfoTag: "shop",
        socket: { port: Number(port(2)), reconnectStrategy: false },
      });
      const errors: unknown[] = [];
      client.on("error", (error) => errors.push(error));
      await client.connect();
      expect(await client.clientGetName()).toBe("orders");
      const info: unknown = await client.sendCommand(["CLIENT", "INFO"]);
      expect(String(info)).toMatch(/ lib-name=node-redis\(shop\) lib-ver=\d/);
      expect(await client.get("tool:0")).toBe("v");
      client.destroy();
      expect(errors).toEqual([]);
    },
  );

  test("the commands that Redis Insight sends at startup all succeed", async () => {
    const client = await cluster.client(0);
    const requests = [
      ["CLIENT", "SETNAME", "redisinsight-browser-1"],
      ["CLIENT", "SETINFO", "LIB-NAME", "insight"],
      ["INFO"],
      ["INFO", "server", "memory", "stats", "keyspace"],
      ["CONFIG", "GET", "databases"],
      ["CONFIG", "GET", "maxmemory*"],
      ["COMMAND"],
      ["COMMAND", "DOCS"],
      ["DBSIZE"],
      ["CLIENT", "LIST"],
      ["SCAN", "0", "MATCH", "*", "COUNT", "500", "TYPE", "string"],
      ["TYPE", "tool:1"],
      ["TTL", "tool:1"],
      ["MEMORY", "USAGE", "tool:1", "SAMPLES", "0"],
      ["STRLEN", "tool:1"],
      ["GETRANGE", "tool:1", "0", "4999"],
      ["OBJECT", "ENCODING", "tool:1"],
      ["ACL", "WHOAMI"],
      ["MODULE", "LIST"],
      ["SLOWLOG", "GET"],
    ];
    const replies = await Promise.all(client.pipeline(requests));
    for (const [at, reply] of replies.entries()) {
      expect(reply, requests[at].join(" ")).not.toHaveProperty("text");
    }
    client.close();
  });
});
