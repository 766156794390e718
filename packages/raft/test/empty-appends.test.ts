/** A follower responds to some empty appends, but not to those that only advance its commit index. */
import { expect, test } from "vitest";
import { append, Bench } from "./harness/bench.ts";
import { entryOf } from "./harness/options.ts";

const ENVELOPE = { from: "b", to: "a", term: 1 } as const;
const COMMIT_UPDATE = append({ ...ENVELOPE, previousIndex: 1, previousTerm: 1, commit: 1 });

/** Returns a follower that has acknowledged the first entry from `b`. */
function follower(): Bench {
  const first = append({
    ...ENVELOPE,
    previousIndex: 0,
    previousTerm: 0,
    entries: [entryOf(1, 1)],
  });
  return new Bench({ id: "a" }).step(first).forget();
}

test("an empty append that advances the commit index gets no response", () => {
  const node = follower().step(COMMIT_UPDATE);
  expect(node.core.commitIndex()).toBe(1);
  expect(node.take("appendResponse")).toEqual([]);
});

test("an empty append that cannot advance the follower's commit index any further gets a response, even if the leader's commit index has grown", () => {
  const node = follower().step({ ...COMMIT_UPDATE, commit: 5 }, { ...COMMIT_UPDATE, commit: 6 });
  expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 1 }]);
});

test("the first empty append from a new leader gets a response", () => {
  const node = follower().step({ ...COMMIT_UPDATE, from: "c", term: 2 });
  expect(node.take("appendResponse")).toMatchObject([{ to: "c", success: true, matchIndex: 1 }]);
});

test("entries that arrive with a new commit index are acknowledged", () => {
  const node = follower().step({ ...COMMIT_UPDATE, entries: [entryOf(2, 1)] });
  expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 2 }]);
});
