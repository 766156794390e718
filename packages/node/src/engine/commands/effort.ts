/**
 * What commands do that neither their keys nor their answers show: places that a search passes, bytes that a pattern is tried on.
 * Scripts and transactions pay for it, so it has to follow from the request and the keys alone, never from how a node
 * has stored them; and who counts something else needs a feature level. So nothing counts here that also runs for the listeners of a
 * node, as `Glob` does.
 */
import type { Glob } from "@ferrite/acl";
import type { BudgetView } from "./views/budget-view.ts";

export const effort: { steps: number } = { steps: 0 };

/** The work of one step. */
export const EFFORT_NS = 15;
/** For each byte of a pattern that a match looks at. */
const LOOK_NS = 8;

/** Bytes that are copied or cleared in a step. */
export const COPIED_BYTES_PER_STEP = 16;

export function addEffort(steps: number): void {
  effort.steps += steps;
}

/** Matches a name that is stored. */
export function matchesWithEffort(
  budget: BudgetView | undefined,
  glob: Glob,
  text: Uint8Array,
  start: number,
  end: number,
): boolean {
  budget?.check(glob.looksMax(end - start) * LOOK_NS);
  const isMatch = glob.matches(text, start, end);
  if (budget === undefined) addEffort(glob.looks);
  else budget.require(glob.looks * LOOK_NS, 0);
  return isMatch;
}

export function addCopyEffort(bytes: number): void {
  addEffort(Math.floor(bytes / COPIED_BYTES_PER_STEP));
}
