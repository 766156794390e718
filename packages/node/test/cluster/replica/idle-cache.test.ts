/**
 * An idle node releases its in-memory cache of Raft log entries, unless a lagging follower may still need the
 * entries. A log archiver reads them from the disk.
 */
import { decodeEntries } from "@ferrite/storage";
import { expect, it } from "vitest";
import {
  CACHE_IDLE_MS,
  RELEASED_BYTES_MIN,
} from "../../../src/cluster/replica/backlog/log-retention.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

const VALUE_BYTES = 512 * 1024;

function setUp(limits = { logCacheBytesMax: 2 ** 26, snapshotLogBytes: 2 ** 30 }) {
  const cluster = new TestCluster(3, limits);
  cluster.settle();
  const leader = cluster.leader();
  const write = (bytes: number): void => {
    for (let done = 0; done < bytes; done += VALUE_BYTES) {
      const pending = leader.write(0, "SET", "key", `${done}`.padEnd(VALUE_BYTES));
      cluster.runUntil("a write", () => pending.outcome !== null);
      expect(pending.outcome).toBe("+OK\r\n");
    }
  };
  const idle = (): void => cluster.run(CACHE_IDLE_MS + 1000);
  return { cluster, leader, followers: cluster.followers(), write, idle };
}

const isCached = ({ replica }: TestNode): boolean => replica.core.logBytes() >= VALUE_BYTES;

it("every node releases its log cache when idle, and fills it again when writes resume", () => {
  const { cluster, leader, followers, write, idle } = setUp();
  const nodes = [leader, ...followers];
  for (let round = 0; round < 2; round++) {
    write(RELEASED_BYTES_MIN);
    cluster.run(CACHE_IDLE_MS - 1000);
    expect(nodes.map(isCached)).toEqual([true, true, true]);
    idle();
    expect(nodes.map(isCached)).toEqual([false, false, false]);
  }
  expect(new Set(nodes.map(({ replica }) => replica.machine.stateHash())).size).toBe(1);
});

it("an idle node keeps a log cache that holds little data", () => {
  const { leader, write, idle } = setUp();
  write(RELEASED_BYTES_MIN / 2);
  idle();
  expect(isCached(leader)).toBe(true);
});

it("an idle leader keeps its log cache until a partitioned follower has caught up", () => {
  const { cluster, leader, followers, write, idle } = setUp();
  cluster.isolate(followers[0]);
  write(RELEASED_BYTES_MIN);
  idle();
  expect(isCached(leader)).toBe(true);
  cluster.heal();
  idle();
  expect(followers[0].appliedIndex).toBe(leader.appliedIndex);
  expect(isCached(leader)).toBe(false);
});

it.each([
  ["catches up from the disk, across snapshots", Infinity, true],
  ["does not keep more of the log than its limit", 0, false],
])("an archiver that has fallen behind %s", (_, backlogBytes, catchesUp) => {
  const limits = { logCacheBytesMax: VALUE_BYTES, snapshotLogBytes: VALUE_BYTES };
  const { cluster, followers, write, idle } = setUp(limits);
  const { snapshots, retention } = followers[0].replica;
  followers[0].disk.findsEntries = true;
  retention.readerBacklogBytes = backlogBytes;
  const read = (after: number): number | null => {
    let reply: Uint8Array | string | null | undefined;
    snapshots.backups.log("archiver", after, (given) => (reply = given));
    cluster.runUntil("the log is read", () => reply !== undefined);
    return reply === null ? null : decodeEntries(reply as Uint8Array, after + 1)!.length;
  };
  const start = followers[0].appliedIndex;
  snapshots.backups.follow("archiver", { hasGone: () => false });
  read(start);
  write(2 * RELEASED_BYTES_MIN);
  idle();
  expect(snapshots.takenCount).toBeGreaterThan(4);
  expect(retention.removedIndex <= start).toBe(catchesUp);
  let after = start;
  for (let count = read(after); count !== null && count > 0; count = read(after)) after += count;
  expect(after).toBe(catchesUp ? followers[0].appliedIndex : start);
});
