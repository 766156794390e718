/**
 * What commands do that neither their keys nor their answers show: places that a search passes, bytes that a pattern is tried on.
 * Scripts pay for it (`engine/state-machine/scripts/command-work.ts`), so it has to follow from the request and the keys alone, never from how a node
 * has stored them; and who counts something else needs a feature level. So nothing counts here that also runs for the listeners of a
 * node, as `Glob` does. A step is some 15 ns.
 */
import type { Glob } from "@ferrite/acl";

export const effort: { steps: number } = { steps: 0 };

/** Bytes that are copied or cleared in a step. */
export const COPIED_BYTES_PER_STEP = 16;

export function addEffort(steps: number): void {
  effort.steps += steps;
}

/** Matches a name that is stored. */
export function matchesWithEffort(
  glob: Glob,
  text: Uint8Array,
  start: number,
  end: number,
): boolean {
  const isMatch = glob.matches(text, start, end);
  addEffort(glob.looks);
  return isMatch;
}

export function addCopyEffort(bytes: number): void {
  addEffort(Math.floor(bytes / COPIED_BYTES_PER_STEP));
}
