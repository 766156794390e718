/**
 * A cluster that has just been formed is at the lowest feature level for as long as its first leader needs to raise it: a write to the
 * log. Nobody is served before, as the commands of later levels would be refused to the first who come.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { FEATURE_LEVEL_MIN } from "../../engine/feature-level.ts";

/** A founder that is down or runs the first version holds the level where it is: the others serve without it. */
export const FOUNDER_WAIT_MS = 1000;
/** Where none is seen to, the level comes as soon as the disks have it: unless they are full, or the leader sees less than this node. */
export const FIRST_LEVEL_WAIT_MS = 10_000;
const LOOK_MS = 5;

export interface FirstLevelParts {
  /** That of the cluster. */
  readonly level: () => number;
  /** What each member says it supports, this node too; null without a link to it. */
  readonly supportedLevels: () => readonly (number | null)[];
  readonly monotonicNowMs: () => number;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Resolves when the cluster has left its first level, or does not soon, or the node stops. */
export async function firstLevelRaised(parts: FirstLevelParts): Promise<void> {
  const beganMs = parts.monotonicNowMs();
  while (parts.level() === FEATURE_LEVEL_MIN && !parts.signal.aborted) {
    const isHeld = parts
      .supportedLevels()
      .some((level) => level === null || level === FEATURE_LEVEL_MIN);
    const waitMs = isHeld ? FOUNDER_WAIT_MS : FIRST_LEVEL_WAIT_MS;
    if (parts.monotonicNowMs() - beganMs >= waitMs) return;
    await sleep(LOOK_MS);
  }
}
