/** Tests tiering on real nodes whose lists, hashes and streams exceed `maxmemory`. */
import { readFileSync, writeFileSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import {
  expectEqualStates,
  forKeys,
  MEBIBYTE,
  onDisk,
  range,
  segmentFiles,
  startTiered,
  tieringInfo,
  valueOf,
} from "./tiered-data.ts";

const NODES = [0, 1, 2];

let cluster: TestCluster;
afterEach(() => cluster.close());

async function write(
  node: number,
  keys: readonly number[],
  command: Parameters<typeof forKeys>[3],
): Promise<void> {
  const replies = await forKeys(cluster, node, keys, command);
  expect(replies.find((reply) => reply instanceof RespError)).toBeUndefined();
}

async function fits(): Promise<void> {
  await until(
    "the data fits",
    async () => (await tieringInfo(cluster, 0, "hot_bytes")) < 3.1 * MEBIBYTE,
  );
  await cluster.caughtUp();
}

it("tiering moves existing and new collections to disk, compacts their segment files, and reads the collections back after a restart", async () => {
  cluster = await startTiered({ maxmemory: "64mb", maxdisk: "0" });
  const keys = range(1, 1001);
  await write(0, keys, (key) => [
    "HSETEX",
    `s${key}`,
    "EX",
    "9999",
    "FIELDS",
    "1",
    "cart",
    valueOf(key),
  ]);
  await write(0, keys, (key) => ["RPUSH", "queue", valueOf(key, 1)]);
  await cluster.call(0, "CONFIG", "SET", "maxdisk", "1gb", "maxmemory", "4mb");
  await fits();
  await write(1, keys, (key) => ["XADD", "events", `${key}`, "body", valueOf(key, 2)]);
  await write(2, keys, (key) => ["HSET", "large", `f${key}`, valueOf(key, 3)]);
  await fits();

  const kept = keys.filter((key) => key % 8 === 0);
  const deleted = keys.filter((key) => key % 8 !== 0);
  await write(0, deleted, (key) => ["DEL", `s${key}`]);
  await write(0, deleted, (key) => ["HDEL", "large", `f${key}`]);
  await until("the segments are compacted", async () => {
    await cluster.call(0, "SAVE");
    const coldBytes = await tieringInfo(cluster, 0, "cold_bytes");
    return (await tieringInfo(cluster, 0, "disk_bytes")) < 1.45 * coldBytes;
  });
  await cluster.end(0, "SIGKILL");
  cluster.spawn(0);
  await cluster.ready(0);
  for (const node of NODES) {
    const sessions = await forKeys(cluster, node, kept, (key) => ["HGET", `s${key}`, "cart"]);
    expect(sessions).toEqual(kept.map((key) => valueOf(key)));
    const fields = await forKeys(cluster, node, kept, (key) => ["HGET", "large", `f${key}`]);
    expect(fields).toEqual(kept.map((key) => valueOf(key, 3)));
    const events = keys.map((key) => [`${key}-0`, ["body", valueOf(key, 2)]]);
    expect(await cluster.call(node, "XRANGE", "events", "-", "+")).toEqual(events);
  }
  const popped = await forKeys(cluster, 1, keys, () => ["LPOP", "queue"]);
  expect(popped).toEqual(keys.map((key) => valueOf(key, 1)));
  await expectEqualStates(cluster);
});

it("a node takes a snapshot after small writes have read much data from disk, so that a restart need not read that data again", async () => {
  cluster = await startTiered({ "snapshot-log-bytes": "4mb" });
  await write(0, range(1, 4001), (key) => ["XADD", "events", `${key}`, "body", valueOf(key)]);
  await cluster.call(0, "XGROUP", "CREATE", "events", "group", "0");
  await fits();
  await cluster.call(0, "SAVE");
  const saves = async (): Promise<number> =>
    Number((await cluster.info(0, "persistence")).get("rdb_saves"));
  const before = await saves();
  const words = "GROUP group reader COUNT 100 STREAMS events >".split(" ");
  await write(1, range(0, 40), () => ["XREADGROUP", ...words]);
  await until("a snapshot is taken", async () => (await saves()) > before);
});

it("a node repairs a corrupt page (a group of list elements on disk) from another member, and reports the key if a page is corrupt on all members", async () => {
  cluster = await startTiered({ maxmemory: "256mb", "debug-spill-bytes": "256" });
  await cluster.call(0, "RPUSH", "queue", ...range(0, 12).map((at) => valueOf(at)));
  await onDisk(cluster);
  for (const node of NODES) {
    await cluster.call(node, "SAVE");
    const [path] = segmentFiles(cluster, node);
    const bytes = readFileSync(path);
    // A page holds three elements. Corrupt the first or the second page on each node, so that both can be repaired, and the last
    // two pages on all nodes, so that neither can.
    for (const at of [3 * (node % 2), 6, 9]) bytes[bytes.indexOf(valueOf(at))] ^= 1;
    writeFileSync(path, bytes);
  }
  for (const node of NODES) {
    const intact = range(0, 6).map((at) => valueOf(at));
    const read = (): Promise<unknown> => cluster.call(node, "LRANGE", "queue", "0", "5");
    await until("the pages are repaired", async () => Array.isArray(await read()));
    expect(await read()).toEqual(intact);
    expect(((await cluster.call(node, "LINDEX", "queue", "7")) as RespError).text).toMatch(
      /^IOERR /,
    );
  }
  const doctor = async (): Promise<string> =>
    JSON.stringify(await cluster.call(0, "FERRITE.DOCTOR"));
  await until("the doctor reports the pages", async () =>
    (await doctor()).includes("1 cold values"),
  );
  expect((await doctor()).split('\\"queue\\"')).toHaveLength(2);
  expect(await cluster.call(0, "LTRIM", "queue", "0", "5")).toBe("OK");
  await until(
    "nothing is missing",
    async () => (await tieringInfo(cluster, 0, "missing_segments")) === 0,
  );
});
