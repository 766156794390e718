/** A follower that no majority needs is sent several entries at a time, and nobody who waits for it notices. */
import { describe, expect, test } from "vitest";
import { waitingBytesMax } from "../src/spare-followers.ts";
import { Bench, heartbeatAnswer } from "./harness/bench.ts";
import type { CoreSetup } from "./harness/options.ts";

/** "a" leads, both followers have all there is, and "c" may miss two entries. */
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

/** How many entries each append to `peer` had. */
function sentTo(leader: Bench, peer: string): readonly number[] {
  const appends = leader.take("append");
  return appends.filter(({ to }) => to === peer).map(({ entries }) => entries.length);
}

describe("a follower without whom there is a majority", () => {
  test("is sent entries when there are more than may wait, all in one append", () => {
    const leader = leaderOfThree().propose().propose();
    expect(sentTo(leader, "c")).toEqual([]);
    leader.propose();
    expect(sentTo(leader, "c")).toEqual([3]);
  });

  test("waits for two ticks at most", () => {
    const leader = leaderOfThree().propose();
    expect(leader.core.ticksUntilDue()).toBe(1);
    leader.tick();
    expect(sentTo(leader, "c")).toEqual([]);
    leader.tick();
    expect(sentTo(leader, "c")).toEqual([1]);
  });

  test("finds the entries that it waits for when the log forgets", () => {
    const leader = leaderOfThree().propose().acknowledge("b").propose().acknowledge("b");
    leader.core.compact(leader.core.commitIndex());
    expect(leader.core.status().firstIndex).toBe(2);
    expect(sentTo(leader.propose(), "c")).toEqual([3]);
    leader.core.compact(leader.core.commitIndex());
    expect(leader.core.status().firstIndex).toBe(leader.core.commitIndex() + 1);
  });

  test("has all at once when somebody there waits", () => {
    const leader = leaderOfThree().propose();
    leader.core.pushCommit("c");
    expect(sentTo(leader.drain(), "c")).toEqual([1]);
    leader.propose().step({ kind: "readIndexRequest", from: "c", to: "a", term: 1, requestId: 7 });
    expect(sentTo(leader, "c")).toEqual([1]);
    leader.propose();
    expect(leader.core.transferLeadership("c")).toBe(true);
    expect(sentTo(leader.drain(), "c")).toEqual([1]);
  });

  test("takes the place of one that does not answer", () => {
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

describe("nobody waits", () => {
  test.each<[string, () => Bench]>([
    ["for a leader whose own disk is late", () => lateDisk()],
    ["who is to lead rather", () => withPriority("c")],
    ["who learns", () => leaderOfThree({ voters: ["a", "b"], learners: ["c"] })],
    ["where the option is not set", () => leaderOfThree({ limits: {} })],
  ])("%s", (_, make) => {
    expect(sentTo(make().propose(), "c")).toEqual([1]);
  });

  test("for more than 64 KiB", () => {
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
  // Both followers have what the leader's disk has not.
  leader.propose().tick(2).acknowledge("b").acknowledge("c");
  return leader.step(heartbeatAnswer({ from: "c", to: "a", term: 1 })).forget();
}
