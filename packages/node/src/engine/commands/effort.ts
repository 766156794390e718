/**
 * Counts work that neither a command's keys nor its reply reveal, such as geo members visited or pattern bytes
 * compared.
 * Scripts and transactions are charged for it, so it must depend only on the request and the data, never on a node's
 * storage layout, and changing the counts needs a feature level. For the same reason, code that also runs for a node's
 * subscribers, such as `Glob`, must not count here.
 */
import type { Glob } from "@ferrite/acl";
import type { BudgetView } from "./views/budget-view.ts";

export const effort: { steps: number } = { steps: 0 };

/** The work of one step. */
export const EFFORT_NS = 15;
/** The work for each pattern byte that a match examines. */
const LOOK_NS = 8;

/** Copying or clearing this many bytes counts as one step. */
export const COPIED_BYTES_PER_STEP = 16;

export function addEffort(steps: number): void {
  effort.steps += steps;
}

/** Matches a stored name against `glob`, and charges the work. */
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
