/** Tests corrupt, missing and unwritable segments (the files that hold values on disk) on real nodes. */
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { SmallDisk } from "../harness/small-disk.ts";
import {
  expectEqualStates,
  expectValues,
  fill,
  forKeys,
  MEBIBYTE,
  onDisk,
  range,
  segmentFiles,
  startTiered,
  tieringInfo,
  valueOf,
} from "./tiered-data.ts";

const AT_ONCE = { maxmemory: "256mb", "debug-spill-bytes": "256" };
const KEYS = range(0, 200);

let cluster: TestCluster;
let disk: SmallDisk | null = null;
afterEach(async () => {
  await cluster.close();
  disk?.unmount();
  disk = null;
});

/** Flips one bit of the value of `key` in the node's segment file. */
function corrupt(node: number, key: number): void {
  for (const path of segmentFiles(cluster, node)) {
    const bytes = readFileSync(path);
    const at = bytes.indexOf(valueOf(key));
    if (at < 0) continue;
    bytes[at + 100] ^= 1;
    return writeFileSync(path, bytes);
  }
  throw new Error(`no file holds key ${key}`);
}

it("a node repairs corrupt, truncated and deleted segment files when a read or a write needs them", async () => {
  cluster = await startTiered(AT_ONCE);
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  corrupt(0, 5);
  corrupt(1, 5);
  truncateSync(segmentFiles(cluster, 2).at(-1)!, 600);
  rmSync(segmentFiles(cluster, 0).at(-2)!);
  for (const node of [0, 1, 2]) await expectValues(cluster, node, KEYS);
  await onDisk(cluster);
  corrupt(1, 50);
  corrupt(2, 50);
  expect(await cluster.call(0, "APPEND", "k50", "!")).toBe(valueOf(50).length + 1);
  await expectEqualStates(cluster);
  for (const node of [0, 1, 2]) {
    expect(await tieringInfo(cluster, node, "fetched_segments")).toBeGreaterThanOrEqual(2);
    await until(
      "none is missing",
      async () => (await tieringInfo(cluster, node, "missing_segments")) === 0,
    );
  }
});

it("a node restores a segment file that was deleted while the node had it open", async () => {
  cluster = await startTiered(AT_ONCE);
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  await expectValues(cluster, 1, KEYS);
  const [path] = segmentFiles(cluster, 1);
  rmSync(path);
  await until("the file is back", async () => segmentFiles(cluster, 1).includes(path));
});

/**
 * Copies the value of the undeclared key ARGV[1] to the key "copy". The INCR and PUBLISH before the copy reveal whether a rerun of
 * the script repeats its effects.
 */
const COPYING = `redis.call('INCR', 'runs') redis.call('PUBLISH', 'copies', ARGV[1])
  return select(2, pcall(function() return redis.call('SET', 'copy', redis.call('GET', ARGV[1])) end))`;

it("a script, a transaction and SORT that read a corrupt value succeed after its repair, and take effect only once", async () => {
  cluster = await startTiered(AT_ONCE);
  await fill(cluster, 0, KEYS);
  await cluster.call(0, "RPUSH", "ids", "150");
  await onDisk(cluster);
  const leader = await cluster.leader();
  const victim = (leader + 1) % 3;
  for (const key of [10, 50, 100, 150]) corrupt(victim, key);
  corrupt(leader, 50);
  const [client, subscriber] = [await cluster.client(victim), await cluster.client(victim)];
  await subscriber.call("SUBSCRIBE", "copies");
  const messages = Promise.all([subscriber.next(), subscriber.next(), subscriber.next()]);
  expect(await cluster.call(leader, "EVAL", COPYING, "0", "k10")).toBe("OK");
  const replies = client.pipeline([
    ["INCR", "runs"],
    ["EVAL", COPYING, "0", "k50"],
    ["MULTI"],
    ["INCR", "runs"],
    ["EVAL", COPYING, "0", "k100"],
    ["EXEC"],
    ["SORT", "ids", "GET", "k*", "STORE", "sorted"],
    ["INCR", "runs"],
  ]);
  expect(await Promise.all(replies)).toEqual([2, "OK", "OK", "QUEUED", "QUEUED", [4, "OK"], 1, 6]);
  // Messages are ordered only per publisher. The message for k10 comes from another connection, so it may arrive at any position.
  const [other, first, second] = ["k10", "k50", "k100"].map((key) => ["message", "copies", key]);
  expect(await messages).toBeOneOf([
    [other, first, second],
    [first, other, second],
    [first, second, other],
  ]);
  expect(await client.call("GET", "copy")).toBe(valueOf(100));
  expect(await client.call("LRANGE", "sorted", "0", "-1")).toEqual([valueOf(150)]);
  await expectEqualStates(cluster);
});

it("a node repairs a corrupt value at startup when a replayed script reads that value through an undeclared key", async () => {
  cluster = await startTiered({ ...AT_ONCE, "log-cache-bytes": "1mb" });
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  const leader = await cluster.leader();
  const victim = (leader + 1) % 3;
  await cluster.call(victim, "SAVE");
  // The writes between the two scripts overflow the log cache, so the restarted node replays the first script before Raft has
  // started, and the second script afterwards.
  await cluster.call(leader, "EVAL", COPYING, "0", "k10");
  await fill(cluster, leader, range(200, 1000));
  await cluster.call(leader, "EVAL", COPYING, "0", "k100");
  await onDisk(cluster);
  await cluster.end(victim, "SIGKILL");
  for (const key of [10, 100]) corrupt(victim, key);
  cluster.spawn(victim);
  await cluster.ready(victim);
  expect(await cluster.call(victim, "MGET", "runs", "copy")).toEqual(["2", valueOf(100)]);
  expect(cluster.log(victim)).not.toContain("safe mode");
  await expectEqualStates(cluster);
});

it("a script fails if it reads an undeclared key whose value is corrupt on all nodes, and all nodes keep running", async () => {
  cluster = await startTiered(AT_ONCE);
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  for (const node of [0, 1, 2]) corrupt(node, 5);
  for (const node of [0, 1, 2]) {
    const client = await cluster.client(node);
    const replies = client.pipeline([
      ["INCR", "runs"],
      ["EVAL", COPYING, "0", "k5"],
      ["INCR", "runs"],
    ]);
    expect(await Promise.all(replies)).toEqual([2 * node + 1, expect.any(RespError), 2 * node + 2]);
  }
  await expectEqualStates(cluster);
  // Restart one node to check that it skips the failed scripts when it replays the Raft log.
  await cluster.end(1, "SIGKILL");
  cluster.spawn(1);
  await cluster.ready(1);
  expect(await cluster.call(1, "MGET", "runs", "copy")).toEqual(["6", null]);
  await expectEqualStates(cluster);
});

it("a single node refuses only the requests that need a corrupt value, and lets clients delete or overwrite that value", async () => {
  cluster = await startTiered(AT_ONCE, { nodes: 1 });
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  corrupt(0, 5);
  corrupt(0, 6);
  const refusal = async (...words: string[]): Promise<string> =>
    ((await cluster.call(0, ...words)) as RespError).text;
  expect(await refusal("GET", "k5")).toMatch(/^IOERR /);
  expect(await refusal("APPEND", "k5", "!")).toMatch(/^IOERR /);
  const sha = await cluster.call(0, "SCRIPT", "LOAD", "return pcall(redis.call, 'GET', 'k5')");
  expect(await refusal("EVALSHA_RO", sha as string, "0")).toMatch(/^IOERR /);
  const replies = await forKeys(cluster, 0, KEYS, (key) => ["GET", `k${key}`]);
  expect(KEYS.filter((key) => replies[key] !== valueOf(key))).toEqual([5, 6]);
  expect(await cluster.call(0, "DEL", "k5")).toBe(1);
  await fill(cluster, 0, [5, 6]);
  await expectValues(cluster, 0, KEYS);
});

it("FERRITE.DROPLOST removes only the pages that no member has, and only while all members can be asked", async () => {
  cluster = await startTiered(AT_ONCE);
  const writes = (key: number): [string, ...string[]][] => [
    ["RPUSH", "list", valueOf(key)],
    ["HSETEX", "hash", "EX", "1000", "FIELDS", "1", `${key}`, valueOf(1000 + key)],
    ["XADD", "stream", `1-${key + 1}`, "f", valueOf(2000 + key)],
    ["ZADD", "zset", `${key}`, valueOf(3000 + key)],
  ];
  const client = await cluster.client(0);
  const queued = [["MULTI"], ...KEYS.flatMap(writes), ["SET", "string", valueOf(4000)], ["EXEC"]];
  await Promise.all(queued.map(([name, ...words]) => client.call(name, ...words)));
  await onDisk(cluster);
  for (const node of [0, 1, 2]) for (const key of [50, 1050, 2050, 3050, 4000]) corrupt(node, key);
  // This page is intact on one member.
  for (const node of [0, 1]) corrupt(node, 150);
  const dropLost = (key: string, ...more: string[]) =>
    cluster.call(1, "FERRITE.DROPLOST", key, ...more);
  const follower = (await cluster.leader()) === 0 ? 2 : 0;
  await cluster.end(follower, "SIGTERM");
  expect(((await dropLost("list")) as RespError).text).toMatch(/^ERR a member could not be asked/);
  cluster.spawn(follower);
  await cluster.ready(follower);
  expect(((await dropLost("list", "1:0")) as RespError).text).toBe("ERR syntax error");

  const lost = new Map<string, unknown>();
  for (const key of ["list", "hash", "stream", "zset", "string", "missing"]) {
    await until(`the loss of ${key} is certain`, async () => {
      return typeof lost.set(key, await dropLost(key)).get(key) === "number";
    });
  }
  // A sorted set has each member twice.
  expect(["zset", "string", "missing"].map((key) => lost.get(key))).toEqual([0, 1, 0]);
  expect(await dropLost("list")).toBe(0);
  for (const node of [0, 1, 2]) {
    const read = async (name: string, ...words: string[]): Promise<string[]> =>
      [await cluster.call(node, name, ...words)].flat(3) as string[];
    const contents = [
      ["list", 0, await read("LRANGE", "list", "0", "-1")],
      ["hash", 1000, await read("HVALS", "hash")],
      ["stream", 2000, await read("XRANGE", "stream", "-", "+")],
      ["zset", 3000, await read("ZRANGE", "zset", "0", "-1")],
    ] as const;
    for (const [key, first, values] of contents) {
      const absent = KEYS.filter((at) => !values.includes(valueOf(first + at)));
      expect(absent, key).toHaveLength(lost.get(key) as number);
      expect(absent.length).toBeLessThan(5);
      expect(absent.includes(50)).toBe(key !== "zset");
    }
  }
  await cluster.end(2, "SIGKILL");
  cluster.spawn(2);
  await cluster.ready(2);
  await expectEqualStates(cluster);
});

it("a restarted node exits if its peers have deleted a segment file that it needs for a repair, and recovers all data at its next start", async () => {
  cluster = await startTiered(AT_ONCE);
  await fill(cluster, 0, KEYS);
  await onDisk(cluster);
  const leader = await cluster.leader();
  const victim = (leader + 1) % 3;
  await cluster.call(victim, "SAVE");
  await cluster.end(victim, "SIGKILL");
  corrupt(victim, 5);
  const [first] = segmentFiles(cluster, leader);
  await forKeys(cluster, leader, KEYS, (key) => ["APPEND", `k${key}`, "!"]);
  for (const node of [leader, (leader + 2) % 3]) {
    const name = first.slice(first.lastIndexOf("/"));
    await until(
      "the segment is deleted",
      async () => !segmentFiles(cluster, node).some((path) => path.endsWith(name)),
    );
  }
  cluster.spawn(victim);
  expect(await cluster.ended(victim)).not.toBe(0);
  expect(cluster.log(victim)).toContain("the others have compacted it");
  cluster.spawn(victim);
  await cluster.ready(victim);
  await expectValues(cluster, victim, KEYS, (key) => `${valueOf(key)}!`);
  await expectEqualStates(cluster);
});

it("a follower that catches up through a snapshot fetches only the segment files that it lacks", async () => {
  cluster = await startTiered({
    "snapshot-log-bytes": "1mb",
    "log-segment-bytes": "1mb",
    "log-cache-bytes": "1mb",
  });
  await fill(cluster, 0, range(0, 4000));
  await cluster.caughtUp();
  const leader = await cluster.leader();
  const victim = (leader + 1) % 3;
  await cluster.end(victim, "SIGTERM");
  const before = segmentFiles(cluster, victim).length;
  await fill(cluster, leader, range(4000, 8000));
  cluster.spawn(victim);
  await cluster.ready(victim);
  await cluster.says(victim, "installed a snapshot");
  await expectValues(cluster, victim, range(0, 8000));
  const fetched = await tieringInfo(cluster, victim, "fetched_segments");
  expect(fetched).toBeGreaterThan(100);
  expect(fetched).toBeLessThanOrEqual(segmentFiles(cluster, victim).length - before);
});

it.skipIf(!SmallDisk.isPossible())(
  "a node replies NOSPACE when segment files fill the disk, and loses no acknowledged write",
  async () => {
    const mounted = (disk = SmallDisk.mount(48 * MEBIBYTE)!);
    const settings = {
      "log-segment-bytes": "1mb",
      "snapshot-log-bytes": "1mb",
      "proposal-timeout-ms": "2000",
    };
    cluster = await startTiered(settings, { nodes: 1, dataDir: () => mounted.directory });
    writeFileSync(`${mounted.directory}/ballast`, Buffer.alloc(20 * MEBIBYTE));
    let count = 0;
    let reply;
    const client = await cluster.client(0);
    for (; count < 10_000; count++) {
      reply = await client.call("SET", `k${count}`, valueOf(count));
      if (reply instanceof RespError) break;
    }
    expect((reply as RespError).text).toMatch(/^NOSPACE /);
    await expectValues(cluster, 0, range(0, count));
    await cluster.end(0, "SIGKILL");
    cluster.spawn(0);
    rmSync(`${mounted.directory}/ballast`);
    await cluster.ready(0);
    await until(
      "writes are accepted",
      async () => (await cluster.call(0, "SET", "a", "1")) === "OK",
    );
    await fill(cluster, 0, range(count, count + 1000));
    await expectValues(cluster, 0, range(0, count + 1000));
  },
);
