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

it("applies one work limit to the reads and writes of all nodes", async () => {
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

it("a low lua-time-limit in the configuration file does not lower the work limit", async () => {
  expect(await call("CONFIG", "GET", "lua-time-limit")).toEqual(["lua-time-limit", "20"]);
  const script = "for i = 1, 20000 do redis.call('INCR', 'n') end return redis.call('GET', 'n')";
  expect(await call("EVAL", script, "0")).toBe("20000");
  const members = Array.from({ length: 40_000 }, (_, index) => `member:${index}`);
  expect(await call("SADD", "t", ...members)).toBe(40_000);
});

it.each([
  ["many writes", ["INCR n", ...times(2000, "SUNIONSTORE t s")]],
  [
    "writes that read a key which it has just created",
    ["INCR n", "COPY s t", ...times(2000, "SUNIONSTORE u t")],
  ],
  ["writes after SELECT", ["INCR n", "SELECT 1", "SELECT 0", ...times(2000, "SUNIONSTORE t s")]],
  ["reads between writes", ["INCR n", ...times(2000, "SUNION s s")]],
  ["reads alone", times(2000, "SUNION s s")],
  ["memory", ["INCR n", "SETRANGE t 150000000 x", "SETRANGE u 150000000 x"]],
])("refuses an entire transaction that exceeds the work limit with %s", async (_, lines) => {
  // Lowers the limit, because a transaction runs until it reaches the limit, and the default would stall nodes on a busy machine
  // for too long.
  await call("CONFIG", "SET", "request-work-limit", "300");
  expect(await transaction(...lines)).toMatchObject(
    error(/^EXECABORT .* its estimate is at least/),
  );
  expect(await call("EXISTS", "n", "t", "u")).toBe(0);
});

it("rolls back a transaction that exceeds the work limit only at run time", async () => {
  await call("COPY", "s", "t");
  await call("CONFIG", "SET", "request-work-limit", "20");
  expect(await transaction("RENAME t u", ...times(100, "SUNIONSTORE t u"), "INCR n")).toMatchObject(
    error(/^EXECABORT .* the work limit of 20 ms/),
  );
  expect([await call("SCARD", "t"), await call("EXISTS", "u", "n")]).toEqual([5000, 0]);
});

it("refuses a reply that does not fit in memory, and keeps the connection", async () => {
  await call("SETRANGE", "t", "8000000", "x");
  const client = await cluster.client(follower);
  const replies = await Promise.all(
    client.pipeline([["PING"], ["MGET", ...times(30, "t")], ["PING"]]),
  );
  client.close();
  expect(replies).toMatchObject(["PONG", error(/^OOM .*raise maxmemory/), "PONG"]);
});

it("lets a script scan and delete a large prefix with the default settings", async () => {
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
