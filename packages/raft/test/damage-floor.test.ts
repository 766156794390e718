/**
 * A log whose tail is corrupt (R42, R58). The node remembers where the log used to end, its "floor", so that its earlier
 * acknowledgements stay valid. It fetches the lost entries from the others, and is an ordinary voter again once they are on disk.
 */
import { describe, expect, test } from "vitest";
import { EntryKind, InvariantError } from "../src/index.ts";
import {
  append,
  appendResponse,
  Bench,
  chunk,
  heartbeat,
  vote,
  voteRequest,
} from "./harness/bench.ts";
import { bytesOf, ELECTION_TICKS, entriesOf, simpleConfiguration } from "./harness/options.ts";

/** Returns a node that acknowledged entries 1..20, with terms up to 4, and can now read only 1..5 (terms 1, 1, 2, 2, 3). */
function corrupted(): Bench {
  return new Bench({
    id: "a",
    hardState: { term: 4, vote: "b", commit: 18 },
    entries: entriesOf([1, 1, 2, 2, 3]),
    floor: { index: 20, term: 4 },
  });
}

/** Returns a node like that of `corrupted()`, except that it has lost its snapshot and its whole log. */
function emptied(): Bench {
  return new Bench({
    id: "a",
    hardState: { term: 4, vote: "b", commit: 18 },
    floor: { index: 20, term: 4 },
  });
}

/** The entries 6..20 that `corrupted` lost: three of term 3, then term 4. */
const LOST = entriesOf([3, 3, 3, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4], 6);

describe("a node that lost the tail of its log to corruption, and remembers the former end of the log as its floor,", () => {
  test("never campaigns, however long it has no leader", () => {
    const node = corrupted();
    node.tick(20 * ELECTION_TICKS);
    expect(node.core.role()).toBe("follower");
    expect(node.sent).toEqual([]);
    expect(node.core.term()).toBe(4);
  });

  test("does not campaign on TimeoutNow or when the link to the leader breaks", () => {
    const node = corrupted();
    node.step(heartbeat({ from: "b", to: "a", term: 4 }));
    node.step({ kind: "timeoutNow", from: "b", to: "a", term: 4 });
    node.core.peerUnreachable("b");
    node.tick(ELECTION_TICKS * 3);
    expect(node.core.role()).toBe("follower");
    expect([...node.take("voteRequest"), ...node.take("preVoteRequest")]).toEqual([]);
  });

  test.each([
    { lastTerm: 3, lastIndex: 30, granted: false },
    { lastTerm: 4, lastIndex: 19, granted: false },
    { lastTerm: 4, lastIndex: 20, granted: true },
    { lastTerm: 5, lastIndex: 7, granted: true },
  ])(
    "votes as it would with its intact log: for a candidate whose log ends at index $lastIndex in term $lastTerm, the vote is granted: $granted",
    ({ lastTerm, lastIndex, granted }) => {
      for (const kind of ["preVoteRequest", "voteRequest"] as const) {
        const node = corrupted();
        node.step(voteRequest({ kind, from: "c", to: "a", term: 6, lastTerm, lastIndex }));
        const responses = [...node.take("voteResponse"), ...node.take("preVoteResponse")];
        expect(responses).toMatchObject([{ granted }]);
      }
    },
  );

  test("drops the floor and compares candidates with its actual log if that log is ahead of the floor", () => {
    const node = new Bench({
      id: "a",
      hardState: { term: 4, vote: null, commit: 0 },
      entries: entriesOf([1, 2]),
      floor: { index: 1, term: 1 },
    });
    expect(node.core.floor()).toBeNull();
    node.step(voteRequest({ from: "c", to: "a", term: 6, lastTerm: 1, lastIndex: 9 }));
    expect(node.take("voteResponse")).toMatchObject([{ granted: false }]);
  });

  test("starts with a stored commit index beyond its log, and treats only the entries it has as committed", () => {
    const node = corrupted();
    expect(node.core.commitIndex()).toBe(5);
    expect(node.core.status().floor).toEqual({ index: 20, term: 4 });
  });

  test("accepts the lost entries again, and keeps the floor until the last of them is on disk", () => {
    const node = corrupted();
    node.holdWrites = true;
    node.step(
      append({ from: "b", to: "a", term: 4, previousIndex: 5, previousTerm: 3, entries: LOST }),
    );
    expect(node.core.lastIndex()).toBe(20);
    expect(node.core.floor()).toEqual({ index: 20, term: 4 });
    node.persist();
    expect(node.core.floor()).toBeNull();
    node.tickUntilCampaign();
  });

  test("is not repaired while it is one entry short of the floor", () => {
    const node = corrupted();
    const entries = LOST.slice(0, -1);
    node.step(append({ from: "b", to: "a", term: 4, previousIndex: 5, previousTerm: 3, entries }));
    expect(node.core.floor()).toEqual({ index: 20, term: 4 });
    node.tick(5 * ELECTION_TICKS);
    expect(node.core.role()).toBe("follower");
  });

  test("is repaired by a later leader's shorter log, since the replaced entries were never committed", () => {
    const node = corrupted();
    const entries = entriesOf([3, 5], 6);
    node.step(append({ from: "c", to: "a", term: 5, previousIndex: 5, previousTerm: 3, entries }));
    expect(node.core.floor()).toBeNull();
    expect(node.core.lastIndex()).toBe(7);
  });

  test("is not repaired by a longer log that ends in an earlier term", () => {
    const node = corrupted();
    const entries = entriesOf(
      Array.from({ length: 25 }, () => 3),
      6,
    );
    node.step(append({ from: "c", to: "a", term: 5, previousIndex: 5, previousTerm: 3, entries }));
    expect(node.core.lastIndex()).toBe(30);
    expect(node.core.floor()).toEqual({ index: 20, term: 4 });
  });

  test("is repaired by a snapshot after losing everything", () => {
    const node = emptied();
    const configuration = simpleConfiguration(["a", "b", "c"]);
    const meta = { index: 20, term: 4, configuration, sizeBytes: 3 };
    const data = bytesOf("abc");
    node.step(chunk({ from: "b", to: "a", term: 4, meta, done: true, data }));
    node.core.snapshotInstalled(meta);
    node.drain();
    expect(node.core.floor()).toBeNull();
  });

  test("is not repaired by a snapshot from before the floor", () => {
    const node = emptied();
    const configuration = simpleConfiguration(["a", "b", "c"]);
    const meta = { index: 12, term: 4, configuration, sizeBytes: 3 };
    node.step(chunk({ from: "b", to: "a", term: 4, meta, done: true, data: bytesOf("abc") }));
    node.core.snapshotInstalled(meta);
    node.drain();
    expect(node.core.floor()).toEqual({ index: 20, term: 4 });
    node.tick(5 * ELECTION_TICKS);
    expect(node.core.role()).toBe("follower");
  });

  test("tolerates a heartbeat that commits its lost entries, although such a heartbeat stops a node whose log was never corrupt", () => {
    const node = corrupted();
    node.step(heartbeat({ from: "b", to: "a", term: 4, commit: 19 }));
    expect(node.core.commitIndex()).toBe(5);
    expect(() =>
      new Bench({ id: "a", entries: entriesOf([1]) }).step(
        heartbeat({ from: "b", to: "a", term: 1, commit: 2 }),
      ),
    ).toThrow(InvariantError);
  });

  test.each([
    { hardState: { term: 4, vote: null, commit: 21 }, floor: { index: 20, term: 4 } },
    { hardState: { term: 3, vote: null, commit: 0 }, floor: { index: 20, term: 4 } },
  ])("refuses to start if the floor contradicts the hard state: $hardState", (setup) => {
    expect(() => new Bench({ id: "a", ...setup })).toThrow(InvariantError);
  });

  test("does not lower the commit index in its hard state when it writes a new term", () => {
    const node = corrupted();
    const entries = LOST.slice(0, 2);
    node.step(append({ from: "b", to: "a", term: 4, previousIndex: 5, previousTerm: 3, entries }));
    node.step(heartbeat({ from: "c", to: "a", term: 9 }));
    expect(node.hardStates.map((state) => state.commit)).toEqual([18]);
  });
});

describe("the leader of a follower with a corrupt log", () => {
  function leaderWith20(): Bench {
    const leader = new Bench({ id: "b", limits: { appendBytesMax: 4096 } }).makeLeader();
    while (leader.core.lastIndex() < 20) {
      leader.propose();
    }
    return leader.acknowledge("a").forget();
  }

  function report(matchIndex: number): ReturnType<typeof appendResponse> {
    return appendResponse({
      from: "a",
      to: "b",
      term: 1,
      success: false,
      matchIndex,
      lowersMatch: true,
    });
  }

  test("learns of the loss at the next heartbeat, even with nothing to send", () => {
    const node = corrupted();
    node.step(heartbeat({ from: "b", to: "a", term: 4, commit: 18 }));
    expect(node.take("appendResponse")).toMatchObject([
      { success: false, lowersMatch: true, matchIndex: 5, rejectedIndex: 0 },
    ]);
  });

  test("lowers the match index and resends from there, without lowering the commit index", () => {
    const leader = leaderWith20();
    expect(leader.core.commitIndex()).toBe(20);
    leader.step(report(5));
    expect(leader.core.status().progress.get("a")).toMatchObject({ matchIndex: 5 });
    expect(leader.core.commitIndex()).toBe(20);
    const [probe] = leader.take("append");
    expect(probe).toMatchObject({ to: "a", previousIndex: 5 });
  });

  test("does not count the follower's acknowledgement towards a commit after the follower has reported its loss", () => {
    const leader = leaderWith20();
    leader.holdWrites = true;
    leader.propose();
    leader.acknowledge("a", 21);
    expect(leader.core.commitIndex()).toBe(20);
    leader.step(report(5)).persist();
    expect(leader.core.commitIndex()).toBe(20);
    leader.acknowledge("c", 21);
    expect(leader.core.commitIndex()).toBe(21);
  });

  test("lowers the match index again at the follower's next loss report if a delayed acknowledgement has raised it", () => {
    const leader = leaderWith20();
    leader.step(report(5)).acknowledge("a", 20);
    expect(leader.core.status().progress.get("a")).toMatchObject({ matchIndex: 20 });
    leader.step(report(5));
    expect(leader.core.status().progress.get("a")).toMatchObject({ matchIndex: 5 });
  });

  test("leaves the follower's replication progress unchanged if a loss report does not lower the match index", () => {
    const leader = leaderWith20();
    leader.propose().forget();
    const before = leader.core.status().progress.get("a");
    leader.step(report(20));
    expect(leader.core.status().progress.get("a")).toEqual(before);
    expect(leader.take("append")).toEqual([]);
  });

  test("does not transfer leadership to that follower, just as a single voter with a corrupt log does not elect itself", () => {
    const alone = new Bench({
      id: "a",
      voters: ["a"],
      hardState: { term: 2, vote: "a", commit: 2 },
      entries: [{ index: 1, term: 1, kind: EntryKind.NoOp, data: bytesOf("") }],
      floor: { index: 3, term: 2 },
    });
    alone.tick(5 * ELECTION_TICKS);
    expect(alone.core.role()).toBe("follower");
    const leader = leaderWith20();
    leader.step(report(5)).forget();
    leader.core.transferLeadership("a");
    leader.drain();
    expect(leader.take("timeoutNow")).toEqual([]);
  });
});

test("a vote cast before the corruption is still binding", () => {
  const node = corrupted();
  node.step(voteRequest({ from: "c", to: "a", term: 4, lastTerm: 4, lastIndex: 25 }));
  expect(node.take("voteResponse")).toMatchObject([{ granted: false, term: 4 }]);
  node.step(vote({ from: "c", to: "a", term: 4 }));
  expect(node.core.role()).toBe("follower");
});

describe("a floor (the former end of a corrupt log) whose index is unknown", () => {
  function withUnknownFloor(): Bench {
    const node = new Bench({
      id: "a",
      hardState: { term: 4, vote: "b", commit: 18 },
      entries: entriesOf([1, 1, 2, 2, 3]),
      floor: { index: Number.MAX_SAFE_INTEGER, term: 4 },
    });
    const envelope = { from: "b", to: "a", term: 4, previousIndex: 5, previousTerm: 3 } as const;
    node.step(append({ ...envelope, entries: LOST, commit: 20 }));
    node.core.applied(20);
    return node;
  }

  const asked = voteRequest({ from: "c", to: "a", term: 6, lastTerm: 4, lastIndex: 20 });

  test("is not reached by any number of entries of its term, so candidates whose logs end in that term get no vote", () => {
    const node = withUnknownFloor();
    expect(node.core.floor()).not.toBeNull();
    node.tick(ELECTION_TICKS).step(asked);
    expect(node.take("voteResponse")).toMatchObject([{ granted: false }]);
  });

  test("is lowered to an entry of the floor's term that this node proposed after its restart, once that entry is committed", () => {
    const node = withUnknownFloor();
    node.core.ownEntryCommitted(20);
    expect(node.core.floor()).toBeNull();
    node.tick(ELECTION_TICKS).step(asked);
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });

  test("that has been lowered to an entry is reached only when that entry is on disk", () => {
    const node = withUnknownFloor();
    node.holdWrites = true;
    const entries = entriesOf([4], 21);
    const envelope = { from: "b", to: "a", term: 4, previousIndex: 20, previousTerm: 4 } as const;
    node.step(append({ ...envelope, entries, commit: 21 }));
    node.core.ownEntryCommitted(21);
    expect(node.core.floor()).toEqual({ index: 21, term: 4 });
    node.persist();
    expect(node.core.floor()).toBeNull();
  });

  test("is not lowered to an entry of an earlier term, and a known floor is never raised", () => {
    const node = withUnknownFloor();
    node.core.ownEntryCommitted(8);
    expect(node.core.floor()).toEqual({ index: Number.MAX_SAFE_INTEGER, term: 4 });
    const known = corrupted();
    const entries = LOST.slice(0, 5);
    const envelope = { from: "b", to: "a", term: 4, previousIndex: 5, previousTerm: 3 } as const;
    known.step(append({ ...envelope, entries, commit: 10 }));
    known.core.ownEntryCommitted(30);
    expect(known.core.floor()).toEqual({ index: 20, term: 4 });
  });
});
