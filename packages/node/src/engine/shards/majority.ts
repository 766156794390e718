/** Which shards make a majority, and the rule that decides whether a shard serves while it cannot reach the others. */
import { FIRST_SHARD, type Shard, type SlotMap } from "./slot-map.ts";

/** `refuse` makes a shard depend on the first one. It applies only until every shard is at feature level 12. */
export type IsolationRule = "majority" | "serve" | "refuse";

export const ISOLATION_SETTING = "acl-isolated-shards";

/** Release 0.3.0 stored `serve` as its default, so from level 12 on, `stored` counts only if an operator has set it. */
export function isolationRule({ sharedSettings }: SlotMap, stored: string): IsolationRule {
  if (sharedSettings === undefined) return stored === "serve" ? "serve" : "refuse";
  return stored === "serve" && sharedSettings.includes(ISOLATION_SETTING) ? "serve" : "majority";
}

/** The first shard and, as in Redis Cluster, the shards that own slots. */
export function votingShards(map: SlotMap): readonly Shard[] {
  return map.shards.filter(({ id, slots }) => id === FIRST_SHARD || slots.length > 0);
}

/** The first shard breaks a tie, so any two majorities of one map have a shard in common. */
export function isMajority(map: SlotMap, shardIds: readonly number[]): boolean {
  const voting = votingShards(map);
  const count = voting.filter(({ id }) => shardIds.includes(id)).length;
  return 2 * count + Number(shardIds.includes(FIRST_SHARD)) > voting.length;
}
