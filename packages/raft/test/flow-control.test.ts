/**
 * Batching, limits on appends in flight (windows), recovery of lost messages, back-pressure, and pushes of the commit index to
 * followers.
 */
import { describe, expect, test } from "vitest";
import { appendResponse, Bench, heartbeatResponse } from "./harness/bench.ts";
import { bytesOf, entriesOf } from "./harness/options.ts";

/**
 * Returns a leader whose followers are in the replicate state. At most 4 appends or 4096 bytes may be in flight per follower, and
 * an append holds at most 64 bytes.
 */
function leaderOfThree(limits = {}): Bench {
  const leader = new Bench({ id: "a", limits }).makeLeader();
  return leader.acknowledge("b").acknowledge("c").forget();
}

function appendsTo(leader: Bench, peer: string) {
  return leader.take("append").filter((message) => message.to === peer);
}

describe("batching and the limits on appends in flight", () => {
  test("an append carries at most appendBytesMax bytes, but always at least one entry", () => {
    const leader = leaderOfThree();
    for (const size of [30, 30, 30, 500, 1]) {
      leader.core.propose(new Uint8Array(size));
    }
    leader.drain();
    const sizes = appendsTo(leader, "b").map((message) =>
      message.entries.map((entry) => entry.data.length),
    );
    expect(sizes).toEqual([[30, 30], [30], [500], [1]]);
  });

  test("at most inflightMessagesMax appends are in flight, and an acknowledgement frees their slots", () => {
    const leader = leaderOfThree();
    for (let count = 0; count < 7; count += 1) {
      leader.propose("x".repeat(60));
    }
    expect(appendsTo(leader, "b")).toHaveLength(4);
    expect(leader.core.status().progress.get("b")).toMatchObject({
      inflightMessages: 4,
      inflightBytes: 240,
      nextIndex: 6,
    });
    leader.acknowledge("b", 3);
    expect(appendsTo(leader, "b").map((message) => message.previousIndex)).toEqual([5, 6]);
  });

  test("at most inflightBytesMax bytes are in flight, but one append always fits", () => {
    const leader = leaderOfThree({ inflightBytesMax: 100 });
    leader.propose("x".repeat(300)).propose("y");
    expect(appendsTo(leader, "b")).toHaveLength(1);
    leader.acknowledge("b", 2);
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 2 }]);
  });

  test("a follower in the probe state is sent no further append until it responds", () => {
    const leader = new Bench({ id: "a", entries: entriesOf([1, 1]) }).makeLeader().forget();
    leader.propose().propose();
    expect(appendsTo(leader, "b")).toEqual([]);
    leader.acknowledge("b", 3);
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 3, entries: [{}, {}] }]);
  });
});

describe("lost, late and repeated messages", () => {
  test("an append lost in the pipeline is resent after one rejection", () => {
    const leader = leaderOfThree().propose("1").propose("2").propose("3").forget();
    // The first append was lost, so the follower rejects the second.
    leader.step(
      appendResponse({
        from: "b",
        to: "a",
        term: 1,
        success: false,
        rejectedIndex: 2,
        hintIndex: 1,
        hintTerm: 1,
      }),
    );
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 1, entries: [{}, {}, {}] }]);
    // The rejection of the third append is stale by now, so it must not cause another resend.
    leader.step(
      appendResponse({
        from: "b",
        to: "a",
        term: 1,
        success: false,
        rejectedIndex: 3,
        hintIndex: 1,
        hintTerm: 1,
      }),
    );
    expect(appendsTo(leader, "b")).toEqual([]);
  });

  test("the loss of the last append is detected at the second heartbeat response without progress", () => {
    const leader = leaderOfThree().propose("1").forget();
    const response = heartbeatResponse({ from: "b", to: "a", term: 1 });
    leader.step(response);
    expect(appendsTo(leader, "b")).toEqual([]);
    leader.step(response);
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 2, entries: [] }]);
  });

  test("a lost probe is resent at the second heartbeat response", () => {
    const leader = new Bench({ id: "a" }).makeLeader().forget();
    leader.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    expect(appendsTo(leader, "b")).toEqual([]);
    leader.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 0 }]);
  });

  test("a broken link switches the follower to probing, which waits for a heartbeat response", () => {
    const leader = leaderOfThree().propose("1").propose("2").forget();
    leader.core.peerUnreachable("b");
    leader.drain();
    expect(leader.core.status().progress.get("b")).toMatchObject({ state: "probe", nextIndex: 2 });
    expect(appendsTo(leader, "b")).toEqual([]);
    leader.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    expect(appendsTo(leader, "b")).toMatchObject([{ previousIndex: 1, entries: [{}, {}] }]);
  });

  test("reordered or duplicate acknowledgements never lower a follower's match index", () => {
    const leader = leaderOfThree().propose("1").propose("2");
    leader.acknowledge("b", 3).acknowledge("b", 2).acknowledge("b", 3);
    expect(leader.core.status().progress.get("b")).toMatchObject({ matchIndex: 3, nextIndex: 4 });
    leader.step(
      appendResponse({
        from: "b",
        to: "a",
        term: 1,
        success: false,
        rejectedIndex: 2,
        hintIndex: 1,
        hintTerm: 1,
      }),
    );
    expect(leader.core.status().progress.get("b")).toMatchObject({
      state: "replicate",
      matchIndex: 3,
    });
  });

  test("an acknowledgement beyond the leader's log stops the leader", () => {
    const leader = leaderOfThree();
    const wrong = appendResponse({ from: "b", to: "a", term: 1, matchIndex: 99 });
    expect(() => leader.core.step(wrong)).toThrow(/matchBeyondLog/);
  });
});

describe("pushing the commit index to followers", () => {
  test("followers that lack the commit index get it once, in an empty append", () => {
    const leader = leaderOfThree();
    leader.propose().forget().acknowledge("b");
    leader.core.pushCommit();
    leader.drain();
    const pushed = leader.take("append");
    expect(pushed).toMatchObject([
      { to: "b", entries: [], commit: 2 },
      { to: "c", entries: [], commit: 2 },
    ]);
    leader.core.pushCommit();
    leader.drain();
    expect(leader.take("append")).toEqual([]);
  });

  test("a push to one follower needs no empty append if an append with entries can carry the commit index", () => {
    const leader = leaderOfThree();
    leader.core.pushCommit();
    leader.drain().forget();
    leader.propose().forget().acknowledge("b");
    leader.core.pushCommit("c");
    leader.core.propose(bytesOf("next"));
    leader.drain();
    const sent = leader.take("append");
    expect(sent.map((message) => [message.to, message.entries.length, message.commit])).toEqual([
      ["b", 1, 2],
      ["c", 1, 2],
    ]);
  });

  test("pushOverdueCommit sends the commit index if no append has carried it since the previous call", () => {
    const leader = leaderOfThree();
    leader.core.pushCommit();
    leader.core.pushOverdueCommit();
    leader.drain().forget();
    leader.propose().forget().acknowledge("b");
    leader.core.pushOverdueCommit();
    leader.drain();
    expect(leader.take("append")).toEqual([]);
    leader.core.pushOverdueCommit();
    leader.drain();
    expect(leader.take("append")).toMatchObject([
      { to: "b", entries: [], commit: 2 },
      { to: "c", entries: [], commit: 2 },
    ]);
    leader.core.pushOverdueCommit();
    leader.drain();
    expect(leader.take("append")).toEqual([]);
  });

  test("pushOverdueCommit sends nothing while appends carry the commit index", () => {
    const leader = leaderOfThree();
    leader.core.pushCommit();
    leader.core.pushOverdueCommit();
    leader.drain().forget();
    for (let round = 0; round < 3; round += 1) {
      leader.propose();
      expect(leader.take("append").every(({ entries }) => entries.length === 1)).toBe(true);
      leader.acknowledge("b").acknowledge("c");
      leader.core.pushOverdueCommit();
      leader.drain();
      expect(leader.take("append")).toEqual([]);
    }
  });

  test("a heartbeat's commit index does not exceed the follower's match index", () => {
    const leader = leaderOfThree().propose().acknowledge("b").forget();
    leader.tick(2);
    const commits = leader.take("heartbeat").map((beat) => [beat.to, beat.commit]);
    expect(commits).toEqual([
      ["b", 2],
      ["c", 1],
    ]);
  });
});

describe("back-pressure and memory", () => {
  test("proposals beyond uncommittedBytesMax are refused until some are committed", () => {
    const leader = leaderOfThree({ uncommittedBytesMax: 100 });
    expect(leader.core.propose(new Uint8Array(60)).accepted).toBe(true);
    expect(leader.core.propose(new Uint8Array(40)).accepted).toBe(true);
    expect(leader.core.propose(new Uint8Array(1))).toEqual({
      accepted: false,
      reason: "overloaded",
      leader: "a",
    });
    expect(leader.core.propose(new Uint8Array(0)).accepted).toBe(true);
    leader.drain().acknowledge("b", 2);
    expect(leader.core.propose(new Uint8Array(60)).accepted).toBe(true);
  });

  test("a single proposal above the limit is accepted if nothing else is uncommitted", () => {
    const leader = leaderOfThree({ uncommittedBytesMax: 100 });
    expect(leader.core.propose(new Uint8Array(500)).accepted).toBe(true);
    expect(leader.core.propose(new Uint8Array(1)).accepted).toBe(false);
  });

  test("a new leader counts the uncommitted entries of earlier terms against the limit", () => {
    const leader = new Bench({
      id: "a",
      entries: entriesOf([1, 1, 1]),
      limits: { uncommittedBytesMax: 10 },
    }).makeLeader();
    expect(leader.core.propose(new Uint8Array(2))).toMatchObject({ reason: "overloaded" });
    leader.acknowledge("b");
    expect(leader.core.propose(new Uint8Array(2)).accepted).toBe(true);
  });

  test("appliedEntries returns applied entries up to a byte limit, and null for compacted ones", () => {
    const leader = leaderOfThree().propose("12345").propose("6789").acknowledge("b").propose("0");
    const indexes = (after: number, bytesMax: number): readonly number[] | undefined =>
      leader.core.appliedEntries(after, bytesMax)?.map(({ index }) => index);
    expect(indexes(0, 100)).toEqual([1, 2, 3]);
    expect(indexes(1, 1)).toEqual([2]);
    expect(indexes(3, 100)).toEqual([]);
    leader.core.compact(2);
    expect(indexes(2, 100)).toEqual([3]);
    expect(leader.core.appliedEntries(1, 100)).toBeNull();
  });

  test("compaction drops entries and their bytes, but never unapplied entries", () => {
    const leader = leaderOfThree().propose("12345").propose("6789").acknowledge("b");
    expect(leader.core.logBytes()).toBe(9);
    leader.core.compact(2);
    expect(leader.core.logBytes()).toBe(4);
    expect(leader.core.status().firstIndex).toBe(3);
    leader.core.compact(1);
    expect(leader.core.status().firstIndex).toBe(3);
    expect(() => leader.core.compact(4)).toThrow(/compactBeyondApplied/);
  });
});

describe("a follower that is slow or down", () => {
  test("does not stall commits, and gets no more than inflightMessagesMax appends", () => {
    const leader = new Bench({ id: "a", limits: { uncommittedBytesMax: 1 << 20 } }).makeLeader();
    leader.acknowledge("b").acknowledge("c").forget();
    let toSlow = 0;
    for (let entry = 0; entry < 500; entry += 1) {
      leader.propose("x".repeat(50)).acknowledge("b");
      toSlow += leader.take("append").filter(({ to }) => to === "c").length;
    }
    expect(leader.core.commitIndex()).toBe(leader.core.lastIndex());
    expect(toSlow).toBe(4);
    expect(leader.core.status().progress.get("c")).toMatchObject({ inflightMessages: 4 });
  });

  test("makes the leader refuse proposals beyond uncommittedBytesMax if no majority responds", () => {
    const uncommittedBytesMax = 10_000;
    const leader = new Bench({ id: "a", limits: { uncommittedBytesMax } }).makeLeader();
    leader.acknowledge("b").acknowledge("c");
    const before = leader.core.logBytes();
    let refused = 0;
    for (let entry = 0; entry < 1000; entry += 1) {
      const result = leader.core.propose(new Uint8Array(100));
      refused += !result.accepted && result.reason === "overloaded" ? 1 : 0;
      leader.drain();
    }
    expect(leader.core.logBytes() - before).toBeLessThanOrEqual(uncommittedBytesMax);
    expect(refused).toBe(900);
    leader.acknowledge("b");
    leader.propose("again");
  });
});
