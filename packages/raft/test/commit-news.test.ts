/** Appends without entries: which of them a follower answers. */
import { expect, test } from "vitest";
import { append, Bench } from "./harness/bench.ts";
import { entryOf } from "./harness/options.ts";

const ENDS = { from: "b", to: "a", term: 1 } as const;
const NEWS = append({ ...ENDS, previousIndex: 1, previousTerm: 1, commit: 1 });

/** Has acknowledged the first entry of `b`. */
function follower(): Bench {
  const first = append({ ...ENDS, previousIndex: 0, previousTerm: 0, entries: [entryOf(1, 1)] });
  return new Bench({ id: "a" }).step(first).forget();
}

test("news of a commit is taken without an answer", () => {
  const node = follower().step(NEWS);
  expect(node.core.commitIndex()).toBe(1);
  expect(node.take("appendResponse")).toEqual([]);
});

test("a leader that asks again is answered, also when it has committed more with others", () => {
  const node = follower().step({ ...NEWS, commit: 5 }, { ...NEWS, commit: 6 });
  expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 1 }]);
});

test("a new leader, who was told nothing yet, is answered", () => {
  const node = follower().step({ ...NEWS, from: "c", term: 2 });
  expect(node.take("appendResponse")).toMatchObject([{ to: "c", success: true, matchIndex: 1 }]);
});

test("entries that come with the news are acknowledged", () => {
  const node = follower().step({ ...NEWS, entries: [entryOf(2, 1)] });
  expect(node.take("appendResponse")).toMatchObject([{ success: true, matchIndex: 2 }]);
});
