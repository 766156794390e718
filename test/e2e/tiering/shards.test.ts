/** Tests two shards with tiering, each of which stores several times its `maxmemory` of data. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { BATCH_BYTES_MAX } from "../../../packages/node/src/cluster/shards/pending-keys.ts";
import { hasSlot, slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import type { RespValue } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";
import { blockingReads, forKeys, MEBIBYTE, range, tieringInfo, valueOf } from "./tiered-data.ts";

const MEMORY_BYTES = 8 * MEBIBYTE;
const STRINGS = range(0, 10_000);
/**
 * The numbers of the large values. Each value exceeds one batch of a slot move. Half of them share a slot that moves, and together
 * they exceed the target shard's memory.
 */
const LARGE = range(0, 80);
const DOCUMENTS = range(0, 2000);
/** The element numbers of one list and one hash. Both collections also exceed `maxmemory`, and they are in a slot that moves. */
const ELEMENTS = range(0, 2500);

const largeKeyOf = (key: number): string => `{${"ab"[key % 2]}}${key}`;
const largeOf = (key: number): string => valueOf(key).repeat(BATCH_BYTES_MAX / 4096 + 30);
const documentOf = (id: number): string => JSON.stringify({ id, group: id % 4, text: valueOf(id) });

let cluster: ShardedCluster;
beforeAll(async () => {
  const settings = { maxmemory: String(MEMORY_BYTES), maxdisk: "1gb" };
  cluster = await ShardedCluster.start({ shards: 1, settings });
  expect(await cluster.call("CONFIG", "SET", "maxdisk", "1gb")).toBe("OK");
  const schema = "$.id AS id NUMERIC $.group AS group NUMERIC".split(" ");
  await cluster.call("FT.CREATE", "docs", "ON", "JSON", "PREFIX", "1", "doc:", "SCHEMA", ...schema);
  const written = [
    ...(await forOwners(DOCUMENTS, (id) => ["JSON.SET", `doc:${id}`, "$", documentOf(id)])),
    ...(await forOwners(LARGE, (key) => ["SET", largeKeyOf(key), largeOf(key)])),
    ...(await forOwners(STRINGS, (key) => ["SET", `k${key}`, valueOf(key)])),
  ];
  expect(new Set(written)).toEqual(new Set(["OK"]));
  await forOwners(ELEMENTS, (at) => ["RPUSH", "{a}list", valueOf(at, 1)]);
  await forOwners(ELEMENTS, (at) => ["HSET", "{a}hash", `f${at}`, valueOf(at, 2)]);
  await cluster.addShard();
  await cluster.rebalance();
});
afterAll(() => cluster?.close());

/** Sends each command to the shard of its key, and returns the replies in the order of `keys`. */
async function forOwners(
  keys: readonly number[],
  command: (key: number) => [string, string, ...string[]],
): Promise<RespValue[]> {
  const second = (await cluster.list())?.shards.at(1)?.slots ?? [];
  const ownerOf = (key: number): number =>
    Number(hasSlot(second, slotOf(Buffer.from(command(key)[1]))));
  const replies: RespValue[] = [];
  for (const [id, shard] of cluster.shards.entries()) {
    const own = keys.filter((key) => ownerOf(key) === id);
    (await forKeys(shard, 0, own, command)).forEach((reply, at) => (replies[own[at]] = reply));
  }
  return replies;
}

async function expectNoBlockingRead(): Promise<void> {
  for (const shard of cluster.shards) expect(await blockingReads(shard)).toBe(0);
}

it("a rebalance moves values that are on disk without exceeding maxmemory or blocking the event loop on a disk read", async () => {
  for (const shard of cluster.shards) {
    expect(await tieringInfo(shard, 0, "cold_bytes")).toBeGreaterThan(3 * MEMORY_BYTES);
    expect(await tieringInfo(shard, 0, "hot_bytes")).toBeLessThan(MEMORY_BYTES);
  }
  const strings = await forOwners(STRINGS, (key) => ["GET", `k${key}`]);
  expect(STRINGS.filter((key) => strings[key] !== valueOf(key))).toEqual([]);
  const large = await forOwners(LARGE, (key) => ["GET", largeKeyOf(key)]);
  expect(LARGE.filter((key) => large[key] !== largeOf(key))).toEqual([]);
  await expectNoBlockingRead();
});

it("a rebalance moves a list and a hash whose elements are on disk to another shard", async () => {
  expect(await cluster.shards[1].call(0, "LLEN", "{a}list")).toBe(ELEMENTS.length);
  const listed = await forOwners(ELEMENTS, (at) => ["LINDEX", "{a}list", `${at}`]);
  expect(ELEMENTS.filter((at) => listed[at] !== valueOf(at, 1))).toEqual([]);
  const fields = await forOwners(ELEMENTS, (at) => ["HGET", "{a}hash", `f${at}`]);
  expect(ELEMENTS.filter((at) => fields[at] !== valueOf(at, 2))).toEqual([]);
  await expectNoBlockingRead();
});

it("FT.SEARCH and FT.AGGREGATE cover the on-disk documents of both shards", async () => {
  const page = range(100, 150);
  expect(
    await cluster.call("FT.SEARCH", "docs", "@id:[100 149]", "SORTBY", "id", "LIMIT", "0", "50"),
  ).toEqual([50, ...page.flatMap((id) => [`doc:${id}`, ["id", `${id}`, "$", documentOf(id)]])]);
  const aggregate = (steps: string): Promise<RespValue> =>
    cluster.call("FT.AGGREGATE", "docs", "*", ...`LOAD 3 $.text AS text ${steps}`.split(" "));
  expect(
    await aggregate("APPLY strlen(@text) AS bytes GROUPBY 0 REDUCE SUM 1 @bytes AS sum"),
  ).toEqual([1, ["sum", String(DOCUMENTS.length * 4096)]]);
  const last = (await aggregate("SORTBY 2 @id DESC MAX 1")) as string[][];
  expect(last[1]).toContain(valueOf(DOCUMENTS.length - 1));
  await expectNoBlockingRead();
});
