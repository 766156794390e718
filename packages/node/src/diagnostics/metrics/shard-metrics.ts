/** Metrics of this node's shard, its contact with other shards, and slot moves. */
import type { Metric } from "prom-client";
import { counter, gauge, gaugeBy, histogram } from "./metric.ts";
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import { ALL_SLOTS, countSlots } from "../../engine/shards/slots.ts";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";

export interface ShardMetricsSource extends Pick<
  ShardsView,
  "slots" | "statusOf" | "shardsBehind"
> {
  readonly mover: { readonly movedKeys: number; readonly pauseDurations: DurationCounts };
}

export function shardMetrics(shards: ShardMetricsSource): Metric[] {
  return [
    gauge(
      "ferrite_shard_id",
      "The ID of this node's shard; 0 in an unsharded cluster.",
      () => shards.slots.record?.id ?? 0,
    ),
    gauge("ferrite_shard_slots", "Hash slots that this node's shard owns, of 16,384.", () =>
      countSlots(shards.slots.record?.owned ?? ALL_SLOTS),
    ),
    gaugeBy(
      "shard_id",
      "ferrite_shard_in_contact",
      "1 if this node knows that the shard had a leader in the last 10 seconds, else 0. " +
        "Absent in an unsharded cluster, and for invited shards that have not joined yet.",
      () =>
        (shards.slots.record?.map.shards ?? [])
          .filter(({ clusterId, slots }) => clusterId !== null || slots.length > 0)
          .map(({ id }) => [String(id), Number(shards.statusOf(id).isInContact)]),
    ),
    gaugeBy(
      "shard_id",
      "ferrite_shard_behind",
      "1 if the shard is not known to have the latest users, functions, index definitions and " +
        "shared settings, else 0. Only the nodes of the first shard report it.",
      () =>
        (shards.slots.isSecondary ? [] : (shards.slots.record?.map.shards.slice(1) ?? [])).map(
          ({ id }) => [String(id), Number(shards.shardsBehind.includes(id))],
        ),
    ),
    gauge(
      "ferrite_shard_planned_moves",
      "Moves of slots that are running or waiting, in the whole cluster.",
      () => shards.slots.record?.map.moves.length ?? 0,
    ),
    counter(
      "ferrite_shard_moved_keys_total",
      "Keys that this node has moved to other shards while it was the leader.",
      () => shards.mover.movedKeys,
    ),
    histogram(
      "ferrite_shard_move_pause_seconds",
      "How long the slots of each move were paused, measured on the leader of the source.",
      () => shards.mover.pauseDurations,
    ),
  ];
}
