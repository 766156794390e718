/** Which shards copy the first shard's shared state, and the feature level that they all understand. */
import { FEATURE_LEVEL_MAX, LEVEL_0_2 } from "../feature-level.ts";
import { FIRST_SHARD, type Shard, type SlotMap } from "../shards/slot-map.ts";

export const SHARDS_NOT_UPGRADED = "ERR all shards must be upgraded before this command can run";

/** The further shards that may serve with a copy of the shared state, including those that have yet to join a restored first shard. */
export function copyHolders(map: SlotMap): readonly Shard[] {
  return map.shards.filter(
    ({ id, clusterId, slots, repair }) =>
      id !== FIRST_SHARD && (clusterId !== null || slots.length > 0 || repair !== undefined),
  );
}

/** The map has a shard's level only once the first shard has reached level 11 too. */
export function sharedLevel(map: SlotMap): number {
  return Math.min(FEATURE_LEVEL_MAX, ...copyHolders(map).map(({ level }) => level ?? LEVEL_0_2));
}
