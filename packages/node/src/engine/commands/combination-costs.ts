/**
 * Estimates the CPU time and memory of commands that build a set or sorted set from others, such as SUNION and
 * ZINTERSTORE.
 */
import { endOfKeys, READ_NS } from "./costs.ts";
import type { Cost, Estimate, ValueSize } from "./views/budget-view.ts";

/** For each member that is read from one source and looked up in another, or in the result. */
const PROBE_NS = 250;
/** The overhead of a `MemberList` per member, including the garbage from its growth. */
export const MEMBER_BYTES = 72;

/** The work per member for each kind of result. */
const RESULT_NS = {
  count: 0,
  distinctCount: 300,
  set: 300,
  storedSet: 700,
  sorted: 1200,
  storedSorted: 1700,
} as const;
type Result = keyof typeof RESULT_NS;

/** A stored result goes to the key of argument `destination`. */
export function addResult(
  estimate: Estimate,
  result: Result,
  size: ValueSize,
  destination = 1,
): void {
  if (result === "count") return;
  estimate.work(size.elements * RESULT_NS[result] + size.bytes * READ_NS);
  estimate.temporary(size.elements * MEMBER_BYTES + size.bytes * 2);
  if (!result.startsWith("stored")) return;
  estimate.store(size.bytes);
  estimate.expect(destination, size);
}

/** Adds the work of reading the keys in arguments `[first, end)`, and returns the largest possible result. */
type Operation = (estimate: Estimate, first: number, end: number) => ValueSize;

const OPERATIONS = {
  union(estimate, first, end) {
    const result = { elements: 0, bytes: 0 };
    // `size` returns one object for each key, and a repeated key adds no members.
    const seen = new Set<ValueSize>();
    for (let index = first; index < end; index++) {
      const size = probe(estimate, index, 1);
      if (seen.has(size)) continue;
      seen.add(size);
      result.elements += size.elements;
      result.bytes += size.bytes;
    }
    return result;
  },
  intersection(estimate, first, end) {
    let smallest = first;
    let least = Infinity;
    for (let index = first; index < end; index++) {
      const length = estimate.length(index);
      if (length < least) [smallest, least] = [index, length];
    }
    return probe(estimate, smallest, end - first);
  },
  difference: (estimate, first, end) => probe(estimate, first, end - first),
} satisfies Record<string, Operation>;

function probe(estimate: Estimate, index: number, times: number): ValueSize {
  const size = estimate.size(index);
  estimate.work(times * (size.elements * PROBE_NS + size.bytes * READ_NS));
  return size;
}

export function combinationCost(
  operation: "union" | "intersection" | "difference",
  result: Result,
): Cost {
  const start = result.startsWith("stored") ? 2 : 1;
  const hasKeyCount = result !== "set" && result !== "storedSet";
  return (estimate) => {
    const { argv } = estimate;
    const first = hasKeyCount ? start + 1 : start;
    const end = hasKeyCount ? endOfKeys(argv, start) : argv.count;
    if (end <= first) return;
    estimate.temporary((end - first) * 256);
    const size = OPERATIONS[operation](estimate, first, end);
    // SINTER and SDIFF stream their reply and build no result.
    if (result !== "set" || operation === "union") addResult(estimate, result, size);
  };
}
