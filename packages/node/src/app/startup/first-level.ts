/**
 * The feature level is the cluster-wide version that decides which commands are allowed. A new cluster is at the lowest
 * level until its first leader commits an entry that raises it. Startup waits for that, because the first clients would
 * otherwise have newer commands rejected.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { FEATURE_LEVEL_MIN } from "../../engine/feature-level.ts";

/**
 * The timeout while a founding member is unreachable or supports only the lowest level, so that the level cannot rise.
 * The other nodes then serve at the lowest level.
 */
export const FOUNDER_WAIT_MS = 1000;
/**
 * The timeout while all members are connected and support a higher level. It expires only if the disks are full or the
 * leader reaches fewer members than this node does.
 */
export const FIRST_LEVEL_WAIT_MS = 10_000;
const LOOK_MS = 5;

export interface FirstLevelParts {
  /** The cluster's feature level. */
  readonly level: () => number;
  /** The level that each member supports, including this node; null for a member without a link. */
  readonly supportedLevels: () => readonly (number | null)[];
  readonly monotonicNowMs: () => number;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Resolves when the level is raised, the wait times out or the node stops. */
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
