/**
 * An idle node releases its in-memory cache of Raft log entries, unless a lagging follower or a log archiver may still need the
 * entries.
 */
import { expect, it } from "vitest";
import {
  CACHE_IDLE_MS,
  RELEASED_BYTES_MIN,
  RELEASED_CACHE_BYTES_MAX,
} from "../../../src/cluster/replica/backlog/log-retention.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

const VALUE_BYTES = 512 * 1024;

function setUp(logCacheBytesMax = RELEASED_CACHE_BYTES_MAX) {
  const cluster = new TestCluster(3, { logCacheBytesMax, snapshotLogBytes: 2 ** 30 });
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

it.each([
  ["a log cache that holds little data", RELEASED_BYTES_MIN / 2, RELEASED_CACHE_BYTES_MAX],
  [
    "a log cache whose size limit is above RELEASED_CACHE_BYTES_MAX",
    RELEASED_BYTES_MIN,
    RELEASED_CACHE_BYTES_MAX + 1,
  ],
])("an idle node keeps %s", (_, bytes, limit) => {
  const { leader, write, idle } = setUp(limit);
  write(bytes);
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

it("an idle node keeps its log cache if a log archiver has read entries from that node", () => {
  const { leader, followers, write, idle } = setUp();
  const { backups } = followers[0].replica.snapshots;
  backups.follow("archiver", { hasGone: () => false });
  backups.log("archiver", followers[0].appliedIndex);
  backups.end("archiver");
  write(RELEASED_BYTES_MIN);
  idle();
  expect([leader, followers[0]].map(isCached)).toEqual([false, true]);
});
