/** What a promoted node remembers of its former cluster, and which nodes its promotion stops. */
import { FIRST_SHARD, type Shard } from "../../engine/shards/slot-map.ts";
import type { NamedAddress, PlannedShard, Promoted, PromotionPlan } from "./promotion-messages.ts";

export interface FormerCluster {
  readonly promoted: Promoted;
  /** The nodes to which the promoted node reports its promotion. */
  readonly members: readonly NamedAddress[];
}

/** Each shard reports to its own former members. The first shard also reports to those of the shards that had no standby. */
export function formerCluster(
  plan: PromotionPlan,
  { id, clusterId, source }: PlannedShard,
  members: readonly NamedAddress[],
  shards: readonly Shard[],
): FormerCluster {
  const lost = shards.filter(
    (shard) => id === FIRST_SHARD && plan.shards.every((planned) => planned.id !== shard.id),
  );
  const formerIds = [clusterId, ...lost.flatMap((shard) => shard.clusterId ?? [])];
  return {
    promoted: { id: plan.id, without: plan.without, source, formerIds },
    members: [...members, ...lost.flatMap((shard) => shard.members)].map(
      ({ name, peerAddress }) => ({ name, peerAddress }),
    ),
  };
}

/**
 * Whether another node's promotion has replaced the cluster `clusterId`. That is also so if this cluster was formed by a
 * source that the operator gave up later in the same promotion.
 */
export function isSupersededBy(
  other: Promoted | null,
  clusterId: string,
  former: FormerCluster | null,
): boolean {
  if (other === null) return false;
  if (other.formerIds.includes(clusterId)) return true;
  const own = former?.promoted;
  const isSameShard = own?.id === other.id && own.formerIds[0] === other.formerIds[0];
  return isSameShard && other.without.includes(own.source);
}
