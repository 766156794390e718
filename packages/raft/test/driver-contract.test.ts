/**
 * Tests the guarantees that ready.ts gives a driver (the code that does I/O for the Raft core), and the core's requirements on the
 * driver.
 */
import { describe, expect, test } from "vitest";
import { committedEntriesPerReadyMax, InvariantError, RaftCore, RaftError } from "../src/index.ts";
import { append, Bench, heartbeat, voteRequest } from "./harness/bench.ts";
import { entriesOf, entryOf, optionsOf } from "./harness/options.ts";

describe("a Ready (the batch of work that the Raft core hands to its driver)", () => {
  test("leaves nothing pending once it has been taken", () => {
    const core = new RaftCore(optionsOf({ id: "a" }));
    core.ready();
    expect(core.hasReady()).toBe(false);
    core.tick();
    expect(core.hasReady()).toBe(false);
  });

  test("reports only the last role change since the previous Ready", () => {
    const core = new RaftCore(optionsOf({ id: "a" }));
    core.step(heartbeat({ from: "b", to: "a", term: 1 }));
    core.step(heartbeat({ from: "c", to: "a", term: 2 }));
    expect(core.ready().roleChange).toEqual({ role: "follower", term: 2, leader: "c" });
    expect(core.ready().roleChange).toBeNull();
  });

  test("writes no hard state for a new commit index alone, but includes that index in the next write", () => {
    const node = new Bench({ id: "a" });
    node.step(append({ from: "b", to: "a", term: 1, entries: entriesOf([1, 1]) }));
    node.hardStates = [];
    node.step(
      append({ from: "b", to: "a", term: 1, previousIndex: 2, previousTerm: 1, commit: 2 }),
    );
    expect(node.hardStates).toEqual([]);
    node.step(
      append({
        from: "b",
        to: "a",
        term: 1,
        previousIndex: 2,
        previousTerm: 1,
        entries: entriesOf([1], 3),
        commit: 2,
      }),
    );
    expect(node.hardStates).toEqual([{ term: 1, vote: null, commit: 2 }]);
  });

  test("never writes a commit index above the last entry that is durable on this node", () => {
    const node = new Bench({ id: "a" });
    node.step(append({ from: "b", to: "a", term: 1, entries: entriesOf([1, 1]), commit: 2 }));
    expect(node.core.commitIndex()).toBe(2);
    expect(node.hardStates.at(-1)?.commit).toBe(0);
  });

  test("holds a limited number of committed entries, so that a long log takes several Readys", () => {
    const count = committedEntriesPerReadyMax + 10;
    const entries = entriesOf(Array<number>(count).fill(1));
    const hardState = { term: 1, vote: null, commit: count };
    const core = new RaftCore(optionsOf({ id: "a", entries, hardState }));
    expect(core.ready().committed).toHaveLength(committedEntriesPerReadyMax);
    expect(core.hasReady()).toBe(true);
    expect(core.ready().committed.map((entry) => entry.index)).toHaveLength(10);
    expect(core.hasReady()).toBe(false);
  });
});

describe("when the driver reports that entries are durable", () => {
  test("the core ignores the report if those entries were truncated in the meantime, even if the same index and term are being written again", () => {
    const node = new Bench({ id: "a" });
    node.holdWrites = true;
    const from = (term: number, entries: readonly number[], first: number) =>
      append({
        from: "b",
        to: "a",
        term,
        previousIndex: first - 1,
        previousTerm: first === 1 ? 0 : 1,
        entries: entries.map((entryTerm, offset) => entryOf(first + offset, entryTerm)),
      });
    node.step(from(1, [1, 1, 1], 1));
    node.step({ ...from(2, [2], 3), from: "c" });
    node.step(from(3, [1], 3));
    // This report is for the first write. It must not make index 3 durable, because that index still has to be truncated and
    // rewritten on disk.
    node.core.persisted({ index: 3, term: 1 });
    expect(node.core.status().durableIndex).toBe(2);
    node.core.persisted({ index: 3, term: 2 });
    expect(node.core.status().durableIndex).toBe(2);
    node.core.persisted({ index: 3, term: 1 });
    expect(node.core.status().durableIndex).toBe(3);
  });

  test("the core ignores a report whose term does not match the log, and a repeated report", () => {
    const node = new Bench({ id: "a", voters: ["a"] }).tick();
    node.holdWrites = true;
    node.propose();
    node.core.persisted({ index: 2, term: 9 });
    expect(node.core.status().durableIndex).toBe(1);
    node.core.persisted({ index: 2, term: 1 });
    node.core.persisted({ index: 2, term: 1 });
    expect(node.core.commitIndex()).toBe(2);
  });

  test("a report for the last of several writes covers them all", () => {
    const node = new Bench({ id: "a", voters: ["a"] }).tick();
    node.holdWrites = true;
    node.propose("1").propose("2").propose("3");
    node.core.persisted({ index: 4, term: 1 });
    expect(node.core.commitIndex()).toBe(4);
  });
});

describe("a restarted node", () => {
  test("restores term, vote, log and commit index, and redelivers the committed entries after the snapshot", () => {
    const snapshot = {
      index: 2,
      term: 1,
      configuration: { voters: ["a", "b"], votersOutgoing: [], learners: [], learnersNext: [] },
      sizeBytes: 7,
    };
    const node = new Bench({
      id: "a",
      snapshot,
      entries: entriesOf([1, 2, 2], 3),
      hardState: { term: 3, vote: "b", commit: 4 },
    });
    expect(node.core.status()).toMatchObject({
      role: "follower",
      term: 3,
      vote: "b",
      commitIndex: 4,
      appliedIndex: 4,
      firstIndex: 3,
      lastIndex: 5,
      durableIndex: 5,
    });
    expect(node.committed.map((entry) => entry.index)).toEqual([3, 4]);
  });

  test("tolerates a commit index that lags behind the snapshot", () => {
    const snapshot = {
      index: 8,
      term: 2,
      configuration: { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] },
      sizeBytes: 0,
    };
    const node = new Bench({ id: "a", snapshot, hardState: { term: 1, vote: "b", commit: 3 } });
    expect(node.core.status()).toMatchObject({ term: 2, vote: null, commitIndex: 8 });
  });

  test("refuses a log with missing committed entries, a gap, decreasing terms, or a term above the hard state's", () => {
    const start = (setup: Parameters<typeof optionsOf>[0]) => () => new RaftCore(optionsOf(setup));
    expect(
      start({ id: "a", hardState: { term: 1, vote: null, commit: 2 }, entries: entriesOf([1]) }),
    ).toThrow(/restoredStateInconsistent/);
    expect(start({ id: "a", entries: [entryOf(2, 1)] })).toThrow(/logGap/);
    expect(start({ id: "a", entries: entriesOf([2, 1]) })).toThrow(/logTermBackwards/);
    expect(
      start({ id: "a", hardState: { term: 1, vote: null, commit: 0 }, entries: entriesOf([2]) }),
    ).toThrow(InvariantError);
  });

  test("that has no cluster configuration never campaigns, but grants votes", () => {
    const node = new Bench({ id: "a", voters: [] }).tick(100);
    expect(node.core.role()).toBe("learner");
    node.step(voteRequest({ from: "b", to: "a", term: 1 }));
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });
});

describe("the Raft core, when its driver misuses it,", () => {
  test("throws if the driver applies an entry that was not reported as committed", () => {
    const node = new Bench({ id: "a", entries: entriesOf([1]) });
    expect(() => node.core.applied(1)).toThrow(/appliedOutOfRange/);
  });

  test("refuses an option that is out of range, with an error that names the option", () => {
    const start = (limits: object) => () => new RaftCore(optionsOf({ id: "a", limits }));
    expect(start({ appendBytesMax: 0 })).toThrow(/appendBytesMax/);
    expect(start({ inflightMessagesMax: 1.5 })).toThrow(/inflightMessagesMax/);
    expect(start({ heartbeatIntervalTicks: 10 })).toThrow(RaftError);
  });
});
