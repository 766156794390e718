/** Tests requests of every kind on values that are on disk, and checks that no disk read blocks the event loop. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import type { RespClient } from "../harness/resp-client.ts";
import {
  blockingReads,
  expectEqualStates,
  onDisk,
  range,
  startTiered,
  valueOf,
} from "./tiered-data.ts";

const LONG = valueOf(1).slice(0, 300);

let cluster: TestCluster;
let client: RespClient;
beforeAll(async () => {
  cluster = await startTiered({ maxmemory: "256mb", "debug-spill-bytes": "256" });
  client = await cluster.client(((await cluster.leader()) + 1) % 3);
});
afterAll(async () => {
  await expectEqualStates(cluster);
  await cluster.close();
});

it("reads, writes, transactions and scripts load their values from disk without blocking the event loop", async () => {
  for (const key of ["a", "b", "c", "d", "e", "f"]) await client.call("SET", key, LONG);
  await client.call("RPUSH", "list", ...range(0, 200).map(String));
  await client.call("HSET", "hash", ...range(0, 50).flatMap((at) => [`f${at}`, "value"]));
  await client.call("JSON.SET", "json", "$", JSON.stringify({ text: LONG, count: 1 }));
  await onDisk(cluster);
  expect(await client.call("MGET", "a", "none", "b")).toEqual([LONG, null, LONG]);
  expect(await client.call("LPOP", "list")).toBe("0");
  expect(await client.call("HGET", "hash", "f7")).toBe("value");
  expect(await client.call("JSON.NUMINCRBY", "json", "$.count", "2")).toBe("[3]");
  const replies = await Promise.all([
    client.call("APPEND", "a", "!"),
    client.call("GET", "b"),
    client.call("MULTI"),
    client.call("GETRANGE", "c", "0", "3"),
    client.call("RENAME", "d", "renamed"),
    client.call("EXEC"),
  ]);
  expect([replies[0], replies[1], replies[5]]).toEqual([301, LONG, [LONG.slice(0, 4), "OK"]]);
  const script = "return redis.call('APPEND', KEYS[1], redis.call('GET', KEYS[2]))";
  expect(await client.call("EVAL", script, "2", "e", "f")).toBe(600);
  expect(await blockingReads(cluster)).toBe(0);
});

it("reads behind a pipelined write wait for the pages that only that write has led them to", async () => {
  await client.call("RPUSH", "queue", ...range(0, 100).map((at) => valueOf(at)));
  await onDisk(cluster);
  const replies = await Promise.all([
    client.call("LTRIM", "queue", "39", "-1"),
    client.call("LINDEX", "queue", "20"),
    client.call("PING"),
    client.call("LTRIM", "queue", "9", "-1"),
    client.call("MULTI"),
    client.call("LINDEX", "queue", "40"),
    client.call("EXEC"),
    client.call("DEL", "queue"),
  ]);
  expect(replies).toEqual(["OK", valueOf(59), "PONG", "OK", "OK", "QUEUED", [valueOf(88)], 1]);
  expect(await blockingReads(cluster)).toBe(0);
});

it("SORT loads the values of its BY and GET patterns from disk without blocking the event loop", async () => {
  const ids = range(0, 100).map((id) => `id${id}`);
  await client.call("RPUSH", "ids", ...ids);
  for (const id of ids) await client.call("SET", `text:${id}`, LONG + id);
  await onDisk(cluster);
  const sorted = ids.toSorted().map((id) => LONG + id);
  expect(await client.call("SORT_RO", "ids", "BY", "text:*", "ALPHA", "GET", "text:*")).toEqual(
    sorted,
  );
  expect(
    await client.call("SORT", "ids", "BY", "text:*", "ALPHA", "GET", "text:*", "STORE", "to"),
  ).toBe(100);
  expect(await client.call("LINDEX", "to", "2")).toBe(sorted[2]);
  expect(await blockingReads(cluster)).toBe(0);
});

it("search commands index, find and aggregate documents that are on disk without blocking the event loop", async () => {
  await Promise.all(
    range(0, 1000).map((id) =>
      client.call("JSON.SET", `doc:${id}`, "$", JSON.stringify({ id, text: LONG })),
    ),
  );
  await onDisk(cluster);
  await client.call(
    "FT.CREATE",
    "docs",
    "ON",
    "JSON",
    "PREFIX",
    "1",
    "doc:",
    "SCHEMA",
    "$.id",
    "AS",
    "id",
    "NUMERIC",
  );
  await until("the index is built", async () =>
    Array.isArray(await client.call("FT.SEARCH", "docs", "*", "LIMIT", "0", "0")),
  );
  expect(await client.call("FT.SEARCH", "docs", "@id:[7 7]")).toEqual([
    1,
    "doc:7",
    ["$", JSON.stringify({ id: 7, text: LONG })],
  ]);
  const load = ["FT.AGGREGATE", "docs", "*", "LOAD", "3", "$.text", "AS", "text"] as const;
  expect(
    await client.call(...load, "GROUPBY", "1", "@text", "REDUCE", "COUNT", "0", "AS", "n"),
  ).toEqual([1, ["text", LONG, "n", "1000"]]);
  const page = (await client.call(...load, "SORTBY", "2", "@id", "DESC", "MAX", "1")) as string[][];
  expect(page[1].toSorted()).toEqual(["999", LONG, "id", "text"].toSorted());
  expect(await client.call("EXPIRE", "doc:7", "1000")).toBe(1);
  expect(await client.call("FT.SEARCH", "docs", "@id:[7 7]", "NOCONTENT")).toEqual([1, "doc:7"]);
  expect(await blockingReads(cluster)).toBe(0);
});

it("moving a value to disk does not trigger WATCH, and keeps the key's TTL and approximate MEMORY USAGE", async () => {
  await client.call("CONFIG", "SET", "debug-spill-bytes", "0");
  await client.call("SET", "watched", LONG, "EX", "1000");
  const usage = await client.call("MEMORY", "USAGE", "watched");
  await client.call("WATCH", "watched");
  const other = await cluster.client(0);
  await other.call("CONFIG", "SET", "maxmemory", "4mb");
  await until("the key is cold", async () => {
    await Promise.all(
      range(0, 100).map(() => other.call("SET", `filler:${Math.random()}`, valueOf(0))),
    );
    return JSON.stringify(await other.call("FERRICSTORE.KEY_INFO", "watched")).includes('"cold"');
  });
  await client.call("MULTI");
  await client.call("GET", "watched");
  await client.call("SET", "x", "1");
  expect(await client.call("EXEC")).toEqual([LONG, "OK"]);
  expect(await client.call("TTL", "watched")).toBeGreaterThan(900);
  expect(
    Math.abs(Number(await client.call("MEMORY", "USAGE", "watched")) - Number(usage)),
  ).toBeLessThan(16);
  await other.call("CONFIG", "SET", "maxmemory", "256mb", "debug-spill-bytes", "256");
});

it("a script loads undeclared keys from disk without blocking the event loop", async () => {
  await Promise.all(range(0, 300).map((id) => client.call("SET", `s:${id}`, LONG)));
  await onDisk(cluster);
  const script = "local n = 0 for i = 0, 299 do n = n + #redis.call('GET', 's:' .. i) end return n";
  await client.call("CONFIG", "RESETSTAT");
  // EVAL runs first and caches the script on the node, so that EVAL_RO can run as a read instead of through the Raft log.
  for (const name of ["EVAL", "EVAL_RO"]) expect(await client.call(name, script, "0")).toBe(90_000);
  expect(await client.call("INFO", "commandstats")).toContain("cmdstat_get:calls=600,");
  expect(await blockingReads(cluster)).toBe(0);
});

it("commands on a large list, hash and stream load the elements from disk without blocking the event loop", async () => {
  const ids = range(1, 2001).map(String);
  await client.call("RPUSH", "long", ...ids.map((id) => id + LONG));
  await client.call("HSET", "wide", ...ids.flatMap((id) => [id, id + LONG]));
  await Promise.all(ids.map((id) => client.call("XADD", "events", id, "body", LONG)));
  await onDisk(cluster);
  expect(await client.call("LRANGE", "long", "0", "-1")).toEqual(ids.map((id) => id + LONG));
  const replies = await Promise.all([
    client.call("HSET", "wide", "7", "new"),
    client.call("HGET", "wide", "900"),
    client.call("MULTI"),
    client.call("HGET", "wide", "8"),
    client.call("EXEC"),
    client.call("MULTI"),
    client.call("LPOP", "long"),
    client.call("LINDEX", "long", "1000"),
    client.call("EXEC"),
    client.call("XREAD", "COUNT", "1", "BLOCK", "0", "STREAMS", "events", "99"),
  ]);
  expect([1, 4, 8, 9].map((at) => replies[at])).toEqual([
    `900${LONG}`,
    [`8${LONG}`],
    [`1${LONG}`, `1002${LONG}`],
    [["events", [["100-0", ["body", LONG]]]]],
  ]);
  expect(await blockingReads(cluster)).toBe(0);
});

it("an HMGET of many fields loads the values from disk without blocking the event loop", async () => {
  const fields = range(0, 400).map(String);
  const value = LONG.repeat(40);
  await client.call("HSET", "long-fields", ...fields.flatMap((field) => [field, field + value]));
  await onDisk(cluster);
  const values = await client.call("HMGET", "long-fields", ...fields);
  expect(values).toEqual(fields.map((field) => field + value));
  expect(await blockingReads(cluster)).toBe(0);
});
