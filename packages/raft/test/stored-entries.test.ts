/** Tests a leader whose driver (the code that does its I/O) reads entries back from disk after they were compacted out of memory. */
import { describe, expect, it } from "vitest";
import { ForgottenTerms, forgottenTermsMax } from "../src/forgotten-terms.ts";
import { RaftLog } from "../src/log.ts";
import { appendResponse, Bench } from "./harness/bench.ts";
import { entriesOf, entryOf, simpleConfiguration } from "./harness/options.ts";

const ENTRIES = entriesOf([1, 1, 1, 3, 3, 3, 3, 3, 3]);
const FROM_FOUR = { to: "c", index: 4 };

/** Returns a leader that has compacted `ENTRIES`. Follower c has the first three, followed by conflicting entries of term 2. */
function leaderOfLagging(): Bench {
  const bench = new Bench({ id: "a", entries: ENTRIES, limits: { readsStoredEntries: true } });
  bench.makeLeader().acknowledge("b").core.compact(ENTRIES.length);
  const hint = { success: false, rejectedIndex: 9, hintIndex: 6, hintTerm: 2 };
  bench.forget().step(appendResponse({ from: "c", to: "a", term: 4, ...hint }));
  expect(bench.take("append")).toMatchObject([{ previousIndex: 3, previousTerm: 1, entries: [] }]);
  bench.acknowledge("c", 3);
  expect(bench.entriesWanted.splice(0)).toEqual([FROM_FOUR]);
  return bench;
}

describe("a follower that needs entries from before the in-memory log", () => {
  it("gets the entries that the driver reads from disk, then the rest", () => {
    const bench = leaderOfLagging();
    bench.core.entriesRead(FROM_FOUR, ENTRIES.slice(3));
    expect(bench.drain().take("append")).toMatchObject([
      { previousIndex: 3, entries: ENTRIES.slice(3) },
      { previousIndex: 9, previousTerm: 3, entries: [{ index: 10 }] },
    ]);
    expect([bench.wanted, bench.entriesWanted]).toEqual([[], []]);
  });

  it("causes only one disk read at a time, and none while its limit on appends in flight is reached", () => {
    const bench = leaderOfLagging().propose();
    for (const index of [4, 5, 6, 7]) {
      bench.core.entriesRead({ to: "c", index }, [entryOf(index, 3)]);
      bench.propose();
    }
    expect(bench.entriesWanted.splice(0).map(({ index }) => index)).toEqual([5, 6, 7]);
    expect(bench.acknowledge("c", 4).entriesWanted).toEqual([{ to: "c", index: 8 }]);
  });

  it.each([
    ["nothing", []],
    ["an entry that was replaced", [entryOf(4, 2)]],
    ["a gap", [entryOf(4, 3), entryOf(6, 3)]],
  ])("gets a snapshot instead if the driver's disk read returns %s", (_what, entries) => {
    const bench = leaderOfLagging();
    bench.core.entriesRead(FROM_FOUR, entries);
    expect(bench.drain().take("append")).toEqual([]);
    expect(bench.wanted).toEqual([{ to: "c", minimumIndex: 9 }]);
  });

  it("gets a snapshot even if more entries were compacted while that snapshot was taken", () => {
    const bench = leaderOfLagging();
    bench.core.entriesRead(FROM_FOUR, []);
    bench.drain().core.compact(10);
    const configuration = simpleConfiguration(["a", "b", "c"]);
    bench.core.snapshotAvailable("c", { index: 9, term: 3, configuration, sizeBytes: 5 });
    expect(bench.drain().take("snapshotChunk")).toHaveLength(1);
  });

  it("is not sent the result of a disk read that was requested before its link broke", () => {
    const bench = leaderOfLagging();
    bench.core.peerUnreachable("c");
    bench.core.entriesRead(FROM_FOUR, ENTRIES.slice(3));
    expect(bench.drain().take("append")).toEqual([]);
    expect(bench.acknowledge("c", 3).entriesWanted).toEqual([FROM_FOUR]);
  });
});

describe("the terms of compacted entries", () => {
  const START = { index: 2, term: 1 };

  function logOf(terms: readonly number[]): RaftLog {
    const log = new RaftLog(START);
    for (const entry of entriesOf(terms, START.index + 1)) {
      log.append(entry);
    }
    return log;
  }

  it.each([1, 2, 3, 6])(
    "match the original log when it is compacted %i entries at a time",
    (step) => {
      const log = logOf([1, 2, 2, 2, 4, 5]);
      const forgotten = new ForgottenTerms(START);
      for (let index = START.index + step; index <= log.lastIndex; index += step) {
        forgotten.keep(log, index);
      }
      for (let index = 0; index < 11; index += 1) {
        expect(forgotten.termAt(index)).toBe(log.termAt(index));
        for (let term = 0; term < 7; term += 1) {
          expect(forgotten.lastIndexOfTermAtMost(index, term)).toBe(
            log.lastIndexOfTermAtMost(index, term),
          );
        }
      }
    },
  );

  it("are remembered only for the most recent terms, up to the limit forgottenTermsMax", () => {
    const log = logOf(Array.from({ length: forgottenTermsMax + 2 }, (_, at) => at + 2));
    const forgotten = new ForgottenTerms(START);
    forgotten.keep(log, log.lastIndex);
    expect([3, 4, 5].map((index) => forgotten.termAt(index))).toEqual([null, 3, 4]);
  });
});
