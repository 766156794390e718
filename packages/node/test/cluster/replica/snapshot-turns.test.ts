/** Members take their snapshots at staggered times, but no member lets its Raft log grow past the size threshold for a snapshot. */
import { describe, expect, it } from "vitest";
import {
  isSnapshotDue,
  snapshotTurn,
} from "../../../src/cluster/replica/snapshots/snapshot-turns.ts";

const THRESHOLD_BYTES = 64 * 1024;

interface Member {
  latestIndex: number;
  loggedBytes: number;
  /** The total number of log bytes that had been written when this member took each of its snapshots. */
  takenAt: number[];
}

/** Members that apply the same entries at the same time. */
class Cluster {
  readonly members: readonly Member[];
  #appliedIndex: number;
  #logBytes = 0;

  constructor(count: number, latestIndex = 0) {
    this.#appliedIndex = latestIndex;
    this.members = Array.from({ length: count }, () => ({
      latestIndex,
      loggedBytes: 0,
      takenAt: [],
    }));
  }

  /** Appends entries of `entryBytes` each, until their total size is `snapshots` times the snapshot threshold. */
  write(snapshots: number, entryBytes: number): void {
    const end = this.#logBytes + snapshots * THRESHOLD_BYTES;
    while (this.#logBytes < end) {
      this.#appliedIndex += 1;
      this.#logBytes += entryBytes;
      for (const [position, member] of this.members.entries())
        this.#apply(position, member, entryBytes);
    }
  }

  /** Returns the smallest distance between any two snapshots in the cluster, measured in bytes written to the log. */
  closest(): number {
    const taken = this.members.flatMap(({ takenAt }) => takenAt).toSorted((a, b) => a - b);
    return Math.min(...taken.slice(1).map((bytes, at) => bytes - (taken[at] ?? 0)));
  }

  #apply(position: number, member: Member, entryBytes: number): void {
    member.loggedBytes += entryBytes;
    expect(member.loggedBytes).toBeLessThan(THRESHOLD_BYTES + entryBytes);
    const turn = { position, members: this.members.length };
    const log = { ...member, appliedIndex: this.#appliedIndex, thresholdBytes: THRESHOLD_BYTES };
    if (!isSnapshotDue(turn, log)) return;
    member.takenAt.push(this.#logBytes);
    member.loggedBytes = 0;
    member.latestIndex = this.#appliedIndex;
  }
}

describe("Snapshots of the members", () => {
  it.each([
    ["a new cluster of three", 3, 0],
    ["a new cluster of five", 5, 0],
    ["a cluster whose members took their last snapshot at the same index", 3, 1000],
  ])("are staggered evenly in %s", (_name, count, latestIndex) => {
    for (const entryBytes of [100, 1000, 3000]) {
      const cluster = new Cluster(count, latestIndex);
      cluster.write(10, entryBytes);
      for (const { takenAt } of cluster.members) expect(takenAt.length).toBeLessThanOrEqual(12);
      expect(cluster.closest()).toBeGreaterThan(THRESHOLD_BYTES / count / 2);
    }
  });

  it("are staggered again after one member has installed another member's snapshot", () => {
    const cluster = new Cluster(3);
    cluster.write(3, 100);
    const [, source, receiver] = cluster.members;
    Object.assign(receiver, { ...source, takenAt: [] });
    cluster.write(10, 100);
    expect(cluster.closest()).toBeGreaterThan(THRESHOLD_BYTES / 6);
  });

  it("are not staggered in a single-node cluster, where a snapshot is due exactly at the log size threshold", () => {
    const log = { latestIndex: 7, appliedIndex: 9, thresholdBytes: 100 };
    expect(isSnapshotDue({ position: 0, members: 1 }, { ...log, loggedBytes: 99 })).toBe(false);
    expect(isSnapshotDue({ position: 0, members: 1 }, { ...log, loggedBytes: 100 })).toBe(true);
  });

  it("are taken in the order of node IDs, learners included", () => {
    const configuration = {
      voters: ["c", "a"],
      votersOutgoing: [],
      learners: ["b"],
      learnersNext: [],
    };
    expect(["a", "b", "c", "x"].map((id) => snapshotTurn(configuration, id))).toEqual([
      { position: 0, members: 3 },
      { position: 1, members: 3 },
      { position: 2, members: 3 },
      { position: 0, members: 1 },
    ]);
  });
});
