/** Measures how close the operands of a query stand in a document. Each operand has an ascending, non-empty list of positions. */
import type { Proximity } from "../../engine/search/query.ts";

type Lists = readonly (readonly number[])[];

export function areClose(lists: Lists, { slop, isInOrder }: Proximity): boolean {
  if (lists.length < 2) return true;
  const next = lists.map(() => 0);
  for (;;) {
    let lowest = 0;
    let highest = lists[0][next[0]];
    for (let at = 1; at < lists.length; at++) {
      if (isInOrder) while (lists[at][next[at]] <= highest) next[at]++;
      if (next[at] === lists[at].length) return false;
      const position = lists[at][next[at]];
      if (position < lists[lowest][next[lowest]]) lowest = at;
      highest = Math.max(highest, position);
    }
    if (highest - lists[lowest][next[lowest]] - (lists.length - 1) <= slop) return true;
    if (++next[lowest] === lists[lowest].length) return false;
  }
}

/** The root of the squared distances between neighbouring operands, rounded down. Some scorers divide by it. */
export function distanceOf(lists: Lists): number {
  let sum = 0;
  for (let at = 1; at < lists.length; at++) {
    const [one, other] = [lists[at - 1], lists[at]];
    let least = Infinity;
    for (let left = 0, right = 0; left < one.length && right < other.length;) {
      least = Math.min(least, Math.abs(one[left] - other[right]));
      if (one[left] < other[right]) left++;
      else right++;
    }
    sum += least ** 2;
  }
  return Math.floor(Math.sqrt(sum)) || 1;
}
