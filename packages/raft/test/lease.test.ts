/**
 * Tests leader leases (Ongaro's Raft thesis, section 6.4.1): a leader that cannot be replaced for a while need not confirm its
 * leadership for each read. A "promise" is a follower's commitment not to elect another leader for one election timeout.
 */
import { describe, expect, test } from "vitest";
import { enterJoint, encodeConfiguration, EntryKind, leaseLengthTicks } from "../src/index.ts";
import { Bench, heartbeat, heartbeatResponse, vote, voteRequest } from "./harness/bench.ts";
import { ELECTION_TICKS, HEARTBEAT_TICKS, simpleConfiguration } from "./harness/options.ts";

/** The hard state of a node that has run before. */
const USED = { term: 1, vote: null, commit: 0 };
const LENGTH = leaseLengthTicks(ELECTION_TICKS);

/** Returns a leader of term 1 that has committed its first entry and wants a lease. */
function leader(): Bench {
  const bench = new Bench({ id: "a", leases: true })
    .makeLeader()
    .acknowledge("b")
    .acknowledge("c")
    .forget();
  bench.core.wantLease();
  return bench;
}

/**
 * Ticks until the leader sends heartbeats, and lets `peers` respond with a promise. Returns the tick number that the heartbeats'
 * lease request carried.
 */
function promise(bench: Bench, ...peers: readonly string[]): number {
  bench.forget().tick(HEARTBEAT_TICKS);
  const beats = bench.take("heartbeat");
  const tick = beats[0]?.lease?.tick ?? 0;
  expect(tick).toBeGreaterThan(0);
  for (const from of peers) {
    bench.step(heartbeatResponse({ from, to: "a", term: 1, leaseTick: tick }));
  }
  return tick;
}

/** Returns a follower of `b` in term 1 that has promised not to elect another leader. */
function promised(): Bench {
  const lease = { tick: 7, promiseTicks: ELECTION_TICKS };
  return new Bench({ id: "a", leases: true }).step(
    heartbeat({ from: "b", to: "a", term: 1, lease }),
  );
}

describe("the leader's lease", () => {
  test("is shorter than a follower's promise not to vote, by a fifth for clock drift and by two ticks for tick granularity", () => {
    expect(leaseLengthTicks(50)).toBe(38);
    expect(leaseLengthTicks(10)).toBe(6);
    expect(leaseLengthTicks(3)).toBe(0);
    expect(leaseLengthTicks(2)).toBe(0);
  });

  test("begins when a majority has promised not to vote, and shrinks with each tick", () => {
    const bench = leader();
    expect(bench.core.leaseTicksLeft()).toBe(0);
    promise(bench, "b");
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH);
    bench.tick();
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH - 1);
  });

  test("counts from when the heartbeat was sent, not from its response", () => {
    const bench = leader();
    bench.tick(HEARTBEAT_TICKS);
    const tick = bench.take("heartbeat")[0]?.lease?.tick ?? 0;
    bench.tick(3).step(heartbeatResponse({ from: "b", to: "a", term: 1, leaseTick: tick }));
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH - 3);
  });

  test("expires unless new promises renew it", () => {
    const bench = leader();
    promise(bench, "b");
    bench.tick(LENGTH);
    expect(bench.core.role()).toBe("leader");
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("is not granted by a heartbeat response that has no promise, or that names a tick in the future", () => {
    const bench = leader().tick(HEARTBEAT_TICKS);
    bench.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    bench.step(heartbeatResponse({ from: "b", to: "a", term: 1, leaseTick: 1000 }));
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("needs promises from a majority of five voters", () => {
    const voters = ["a", "b", "c", "d", "e"];
    const bench = new Bench({ id: "a", leases: true, voters }).makeLeader();
    bench.acknowledge("b").acknowledge("c");
    bench.core.wantLease();
    promise(bench, "b");
    expect(bench.core.leaseTicksLeft()).toBe(0);
    promise(bench, "d");
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH - HEARTBEAT_TICKS);
  });

  test("is not valid before the first entry of the term is committed", () => {
    const bench = new Bench({ id: "a", leases: true }).makeLeader();
    bench.core.wantLease();
    promise(bench, "b", "c");
    expect(bench.core.leaseTicksLeft()).toBe(0);
    bench.acknowledge("b");
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH);
  });

  test("is void from the start of a leadership transfer, and stays void even after the transfer has timed out", () => {
    const bench = leader();
    promise(bench, "b", "c");
    bench.core.transferLeadership("b");
    bench.drain();
    expect(bench.core.leaseTicksLeft()).toBe(0);
    for (let beat = 0; beat < 8; beat += 1) {
      bench.tick(HEARTBEAT_TICKS);
      bench.step(heartbeatResponse({ from: "c", to: "a", term: 1, leaseTick: beat }));
    }
    // The transfer has timed out, but TimeoutNow may still reach the target.
    expect(bench.core.status().transferTarget).toBeNull();
    expect(bench.core.leaseTicksLeft()).toBe(0);
    expect(bench.take("heartbeat").at(-1)).not.toHaveProperty("lease");
  });

  test("stays void after a transfer is cancelled if TimeoutNow was sent, because the target may still campaign", () => {
    const bench = leader();
    promise(bench, "b", "c");
    bench.core.transferLeadership("b");
    expect(bench.drain().take("timeoutNow")).toHaveLength(1);
    bench.core.cancelTransfer();
    expect(bench.core.status().transferTarget).toBeNull();
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("is valid again after a transfer that was cancelled before TimeoutNow", () => {
    const bench = leader();
    bench.propose();
    promise(bench, "b", "c");
    bench.core.transferLeadership("b");
    bench.drain();
    bench.core.cancelTransfer();
    expect(bench.core.leaseTicksLeft()).toBeGreaterThan(0);
  });

  test("is void during a transfer to a lagging voter, even before TimeoutNow", () => {
    const bench = leader();
    bench.propose();
    promise(bench, "b", "c");
    bench.core.transferLeadership("b");
    bench.drain();
    expect(bench.take("timeoutNow")).toEqual([]);
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("is void while a joint configuration is uncommitted", () => {
    const bench = leader();
    promise(bench, "b", "c");
    const target = simpleConfiguration(["a", "b", "d"]);
    const joint = enterJoint(bench.core.status().configuration, target);
    bench.core.propose(encodeConfiguration(joint), EntryKind.Configuration);
    bench.drain();
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("is void while a single-voter change is uncommitted", () => {
    const bench = leader();
    promise(bench, "b", "c");
    const target = simpleConfiguration(["a", "b"]);
    bench.core.propose(encodeConfiguration(target), EntryKind.Configuration);
    bench.drain();
    expect(bench.core.leaseTicksLeft()).toBe(0);
    bench.acknowledge("b");
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH);
  });

  test("ends with the leadership", () => {
    const bench = leader();
    promise(bench, "b", "c");
    bench.step(heartbeat({ from: "c", to: "a", term: 2 }));
    expect(bench.core.leaseTicksLeft()).toBe(0);
  });

  test("is requested in heartbeats only if a lease read has asked for it recently", () => {
    const bench = new Bench({ id: "a", leases: true }).makeLeader().acknowledge("b").forget();
    bench.tick(HEARTBEAT_TICKS);
    expect(bench.take("heartbeat")[0]).not.toHaveProperty("lease");
    bench.core.wantLease();
    for (let tick = 0; tick < 40 * ELECTION_TICKS; tick += 1) {
      bench.tick().step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    }
    expect(bench.take("heartbeat").at(-1)).not.toHaveProperty("lease");
  });

  test("is always valid for a single voter", () => {
    const bench = new Bench({ id: "a", leases: true, voters: ["a"] }).tick(2);
    expect(bench.core.role()).toBe("leader");
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH);
    bench.tick(100);
    expect(bench.core.leaseTicksLeft()).toBe(LENGTH);
  });
});

describe("a follower's promise not to elect another leader", () => {
  const request = voteRequest({ from: "c", to: "a", term: 2, lastIndex: 9, lastTerm: 1 });

  test("is given in the heartbeat response, and only on request", () => {
    expect(promised().take("heartbeatResponse")).toMatchObject([{ leaseTick: 7 }]);
    const other = new Bench({ id: "a", leases: true }).step(
      heartbeat({ from: "b", to: "a", term: 1 }),
    );
    expect(other.take("heartbeatResponse")[0]).not.toHaveProperty("leaseTick");
  });

  test("is not given if the leader asks for a longer time than the follower would abstain from voting after a restart", () => {
    const lease = { tick: 7, promiseTicks: ELECTION_TICKS + 1 };
    const node = new Bench({ id: "a", leases: true }).step(
      heartbeat({ from: "b", to: "a", term: 1, lease }),
    );
    expect(node.take("heartbeatResponse")[0]).not.toHaveProperty("leaseTick");
    node.core.peerUnreachable("b");
    node.step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("stays binding when the link to the leader breaks: no vote is granted before it expires", () => {
    const node = promised();
    node.core.peerUnreachable("b");
    node.tick(ELECTION_TICKS - 1).step({ ...request, kind: "preVoteRequest" }, request);
    expect(node.take("preVoteResponse")).toMatchObject([{ granted: false }]);
    expect(node.take("voteResponse")).toEqual([]);
    expect(node.core.term()).toBe(1);
    node.tick().step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("is needed to withhold a vote: without a promise, the follower votes as soon as the link to the leader breaks", () => {
    const node = new Bench({ id: "a", leases: true }).step(
      heartbeat({ from: "b", to: "a", term: 1 }),
    );
    node.core.peerUnreachable("b");
    node.step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("delays the follower's own campaign until just after the promise expires", () => {
    const node = promised();
    node.core.peerUnreachable("b");
    node.tick(ELECTION_TICKS);
    expect(node.core.role()).toBe("follower");
    node.tick(4);
    expect(node.core.role()).toBe("preCandidate");
  });

  test("stays binding when a message of a later term arrives", () => {
    const node = promised();
    node.step(vote({ kind: "preVoteResponse", from: "c", to: "a", term: 2, granted: false }));
    expect(node.core.term()).toBe(2);
    node.step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: false }]);
    node.tick(ELECTION_TICKS).step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("does not block an election for a leadership transfer", () => {
    const node = promised();
    node.step({ ...request, transfer: true });
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
    const target = promised().step({ kind: "timeoutNow", from: "b", to: "a", term: 1 });
    expect(target.core.role()).toBe("candidate");
  });

  test("is honoured after a restart, although it is not persisted", () => {
    const node = new Bench({ id: "a", leases: true, hardState: USED });
    node.tick(ELECTION_TICKS - 1).step(request);
    expect(node.take("voteResponse")).toEqual([]);
    node.tick().step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("is neither given nor requested when leases are disabled", () => {
    const lease = { tick: 7, promiseTicks: ELECTION_TICKS };
    const node = new Bench({ id: "a", hardState: USED });
    node.step(heartbeat({ from: "b", to: "a", term: 1, lease }));
    expect(node.take("heartbeatResponse")[0]).not.toHaveProperty("leaseTick");
    node.core.peerUnreachable("b");
    node.step(request);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
    const off = new Bench({ id: "a" }).makeLeader().acknowledge("b").forget();
    off.core.wantLease();
    off.tick(HEARTBEAT_TICKS);
    expect(off.take("heartbeat")[0]).not.toHaveProperty("lease");
  });

  test("does not delay a restarted single voter, which becomes leader at its first tick", () => {
    const node = new Bench({ id: "a", leases: true, voters: ["a"], hardState: USED }).tick();
    expect(node.core.role()).toBe("leader");
  });
});

describe("a follower whose ticks were deferred while it was idle", () => {
  const lease = { tick: 7, promiseTicks: ELECTION_TICKS };
  const beat = heartbeat({ from: "b", to: "a", term: 1, lease });
  const DEFERRED_TICKS = 8;

  /** Returns whether the node votes for another candidate one tick before its promise expires. */
  function votesEarly(bench: Bench): boolean {
    bench.tick(ELECTION_TICKS - 1).forget();
    const asked = voteRequest({ from: "c", to: "a", term: 2, lastIndex: 9, lastTerm: 1 });
    return bench
      .step(asked)
      .take("voteResponse")
      .some(({ granted }) => granted);
  }

  test("keeps its promise not to vote for the full time only if the deferred ticks are delivered before the next heartbeat", () => {
    const idled = new Bench({ id: "a", leases: true }).step(beat);
    expect(idled.core.ticksUntilDue()).toBeGreaterThan(DEFERRED_TICKS);
    expect(votesEarly(idled.tick(DEFERRED_TICKS).step(beat))).toBe(false);
    const tickedLate = new Bench({ id: "a", leases: true }).step(beat);
    expect(votesEarly(tickedLate.step(beat).tick(DEFERRED_TICKS))).toBe(true);
  });
});
