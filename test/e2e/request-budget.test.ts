import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { atDepth } from "../depth.ts";
import { TestCluster } from "./harness/cluster.ts";

let cluster: TestCluster;
let follower: number;
const call = (...words: string[]) => cluster.call(follower, ...words);
const error = (pattern: RegExp) => ({ text: expect.stringMatching(pattern) as string });
const times = (count: number, line: string): string[] => Array.from({ length: count }, () => line);

async function transaction(...lines: string[]) {
  const client = await cluster.client(follower);
  const replies = await Promise.all(
    client.pipeline(["MULTI", ...lines, "EXEC"].map((line) => line.split(" "))),
  );
  client.close();
  return replies.at(-1);
}

beforeAll(async () => {
  cluster = await TestCluster.prepare({
    settings: { maxmemory: "128mb" },
    environment: { NODE_OPTIONS: "--max-old-space-size=512" },
  });
  const file = join(cluster.directory, "redis.conf");
  writeFileSync(file, "lua-time-limit 20\n");
  for (const { index } of cluster.nodes)
    cluster.spawnWith(index, [file, ...cluster.flags(index)], cluster.directory);
  await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
  await cluster.newestLevel();
  follower = ((await cluster.leader()) + 1) % 3;
  await call("EVAL", "for i = 1, 5000 do redis.call('SADD', 's', i) end", "0");
});
afterEach(async () => {
  await call("CONFIG", "SET", "request-work-limit", "5000");
  await cluster.caughtUp();
  const states = await Promise.all(
    [0, 1, 2].map(async (index) => [
      await cluster.call(index, "DBSIZE"),
      await cluster.call(index, "GET", "n"),
    ]),
  );
  expect(states).toEqual([states[0], states[0], states[0]]);
  await call("DEL", "n", "t", "u");
});
afterAll(() => cluster?.close());

it("request-work-limit applies to reads, writes and scripts, and one CONFIG SET changes it on all nodes", async () => {
  expect(await call("CONFIG", "SET", "request-work-limit", "2")).toBe("OK");
  await cluster.caughtUp();
  for (const index of [0, 1, 2]) {
    expect(await cluster.call(index, "CONFIG", "GET", "request-work-limit")).toEqual([
      "request-work-limit",
      "2",
    ]);
    expect(await cluster.call(index, "SUNION", "s", "s")).toMatchObject(
      error(/the work limit of 2 ms/),
    );
    expect(await cluster.call(index, "SUNIONSTORE", "t", "s")).toMatchObject(
      error(/the work limit of 2 ms/),
    );
  }
  expect(await call("EVAL", "while true do redis.call('INCR', 'n') end", "0")).toMatchObject(
    error(/the work limit of 2 ms/),
  );
});

it("a low lua-time-limit in the configuration file does not lower request-work-limit", async () => {
  expect(await call("CONFIG", "GET", "lua-time-limit")).toEqual(["lua-time-limit", "20"]);
  const script = "for i = 1, 20000 do redis.call('INCR', 'n') end return redis.call('GET', 'n')";
  expect(await call("EVAL", script, "0")).toBe("20000");
  const members = Array.from({ length: 40_000 }, (_, index) => `member:${index}`);
  expect(await call("SADD", "t", ...members)).toBe(40_000);
});

it.each([
  ["many writes", ["INCR n", ...times(2000, "SUNIONSTORE t s")]],
  [
    "writes that read a key created earlier in the transaction",
    ["INCR n", "COPY s t", ...times(2000, "SUNIONSTORE u t")],
  ],
  ["writes after SELECT", ["INCR n", "SELECT 1", "SELECT 0", ...times(2000, "SUNIONSTORE t s")]],
  ["reads between writes", ["INCR n", ...times(2000, "SUNION s s")]],
  ["reads alone", times(2000, "SUNION s s")],
  [
    "writes that need too much memory",
    ["INCR n", "SETRANGE t 150000000 x", "SETRANGE u 150000000 x"],
  ],
])("a transaction whose estimated cost is too high is refused as a whole: %s", async (_, lines) => {
  // Lower the limit, because a transaction runs until it reaches the limit, and with the default the nodes would stall for too long
  // on a busy machine.
  await call("CONFIG", "SET", "request-work-limit", "300");
  expect(await transaction(...lines)).toMatchObject(
    error(/^EXECABORT .* its estimate is at least/),
  );
  expect(await call("EXISTS", "n", "t", "u")).toBe(0);
});

it("a transaction that exceeds request-work-limit only once it runs is rolled back", async () => {
  await call("COPY", "s", "t");
  await call("CONFIG", "SET", "request-work-limit", "20");
  expect(await transaction("RENAME t u", ...times(100, "SUNIONSTORE t u"), "INCR n")).toMatchObject(
    error(/^EXECABORT .* the work limit of 20 ms/),
  );
  expect([await call("SCARD", "t"), await call("EXISTS", "u", "n")]).toEqual([5000, 0]);
});

it("a command whose reply does not fit in memory is refused, and the connection stays open", async () => {
  await call("SETRANGE", "t", "8000000", "x");
  const client = await cluster.client(follower);
  const replies = await Promise.all(
    client.pipeline([["PING"], ["MGET", ...times(30, "t")], ["PING"]]),
  );
  client.close();
  expect(replies).toMatchObject(["PONG", error(/^OOM .*raise maxmemory/), "PONG"]);
});

it("the default limits let one script scan and delete at least 100,000 keys", async () => {
  const count = atDepth(100_000, 500_000);
  for (let first = 0; first < count; first += 100_000) {
    expect(
      await call(
        "EVAL",
        "for i = 1, 1e5 do redis.call('SET', 'site:' .. ARGV[1] + i, 1) end",
        "0",
        String(first),
      ),
    ).toBeNull();
  }
  const flush = `local cursor, n = "0", 0 repeat
    local page = redis.call("SCAN", cursor, "MATCH", "site:*")
    cursor = page[1]
    for _, key in ipairs(page[2]) do n = n + redis.call("DEL", key) end
  until cursor == "0" return n`;
  expect(await call("EVAL", flush, "0")).toBe(count);
}, 120_000);
