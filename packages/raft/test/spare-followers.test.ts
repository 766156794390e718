/**
 * Tests that the leader holds back and batches appends to a follower that the quorum does not need, without delaying that
 * follower's clients.
 */
import { describe, expect, test } from "vitest";
import { waitingBytesMax } from "../src/spare-followers.ts";
import { Bench, heartbeatResponse } from "./harness/bench.ts";
import type { CoreSetup } from "./harness/options.ts";

/** Returns the leader "a" with two up-to-date followers. Up to two entries may be held back from "c". */
function leaderOfThree(setup: Partial<CoreSetup> = {}): Bench {
  const limits = {
    waitingEntriesMax: 2,
    appendBytesMax: 2 * waitingBytesMax,
    inflightBytesMax: 4 * waitingBytesMax,
    uncommittedBytesMax: 4 * waitingBytesMax,
  };
  const leader = new Bench({ id: "a", limits, ...setup }).makeLeader();
  return leader.acknowledge("b").acknowledge("c").forget();
}

/** Returns the number of entries in each append to `peer`. */
function sentTo(leader: Bench, peer: string): readonly number[] {
  const appends = leader.take("append");
  return appends.filter(({ to }) => to === peer).map(({ entries }) => entries.length);
}

describe("a follower that the quorum does not need", () => {
  test("gets its held-back entries in one append once there are more than waitingEntriesMax", () => {
    const leader = leaderOfThree().propose().propose();
    expect(sentTo(leader, "c")).toEqual([]);
    leader.propose();
    expect(sentTo(leader, "c")).toEqual([3]);
  });

  test("gets its held-back entries after two ticks at most", () => {
    const leader = leaderOfThree().propose();
    expect(leader.core.ticksUntilDue()).toBe(1);
    leader.tick();
    expect(sentTo(leader, "c")).toEqual([]);
    leader.tick();
    expect(sentTo(leader, "c")).toEqual([1]);
  });

  test("keeps the leader from compacting the entries that are held back from it", () => {
    const leader = leaderOfThree().propose().acknowledge("b").propose().acknowledge("b");
    leader.core.compact(leader.core.commitIndex());
    expect(leader.core.status().firstIndex).toBe(2);
    expect(sentTo(leader.propose(), "c")).toEqual([3]);
    leader.core.compact(leader.core.commitIndex());
    expect(leader.core.status().firstIndex).toBe(leader.core.commitIndex() + 1);
  });

  test("gets all held-back entries immediately for a commit push, a read or a leadership transfer", () => {
    const leader = leaderOfThree().propose();
    leader.core.pushCommit("c");
    expect(sentTo(leader.drain(), "c")).toEqual([1]);
    leader.propose().step({ kind: "readIndexRequest", from: "c", to: "a", term: 1, requestId: 7 });
    expect(sentTo(leader, "c")).toEqual([1]);
    leader.propose();
    expect(leader.core.transferLeadership("c")).toBe(true);
    expect(sentTo(leader.drain(), "c")).toEqual([1]);
  });

  test("gets entries without delay once the other follower, which the quorum relied on, stops responding", () => {
    const leader = leaderOfThree().propose().tick().propose().tick();
    leader.acknowledge("c").forget();
    expect(leader.core.commitIndex()).toBe(leader.core.lastIndex());
    leader.propose();
    expect([sentTo(leader, "c"), leader.core.status().progress.get("b")?.nextIndex]).toEqual([
      [1],
      leader.core.lastIndex(),
    ]);
  });

  test("is sent the first entry after a pause at once, in case the other follower is slow", () => {
    const leader = leaderOfThree().tick(2).forget();
    expect(sentTo(leader.propose(), "c")).toEqual([1]);
    expect(sentTo(leader.propose(), "c")).toEqual([]);
  });
});

describe("the leader does not hold back entries", () => {
  test.each<[string, () => Bench]>([
    ["while the leader's own disk lags", () => lateDisk()],
    ["from a follower with a higher priority", () => withPriority("c")],
    ["from a learner", () => leaderOfThree({ voters: ["a", "b"], learners: ["c"] })],
    ["if waitingEntriesMax is not set", () => leaderOfThree({ limits: {} })],
  ])("%s", (_, make) => {
    expect(sentTo(make().propose(), "c")).toEqual([1]);
  });

  test("once the held-back entries exceed 64 KiB", () => {
    const leader = leaderOfThree().propose("x".repeat(waitingBytesMax));
    expect(sentTo(leader, "c")).toEqual([]);
    leader.propose("x");
    expect(sentTo(leader, "c")).toEqual([2]);
  });
});

function withPriority(id: string): Bench {
  const leader = leaderOfThree();
  leader.core.setPriorities(new Map([[id, 100]]));
  return leader;
}

function lateDisk(): Bench {
  const leader = leaderOfThree();
  leader.holdWrites = true;
  // Both followers have an entry that is not yet on the leader's disk.
  leader.propose().tick(2).acknowledge("b").acknowledge("c");
  return leader.step(heartbeatResponse({ from: "c", to: "a", term: 1 })).forget();
}
