/** This node's shard, its contact with the other shards, and moves of slots. */
import type { Registry } from "prom-client";
import type { ShardsView } from "../../engine/commands/views/shards-view.ts";
import { ALL_SLOTS, countSlots } from "../../engine/shards/slots.ts";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followCounter, followGauge, followLabelledGauge } from "./running-counter.ts";

export interface ShardMetricsSource extends Pick<
  ShardsView,
  "slots" | "statusOf" | "shardsBehind"
> {
  readonly mover: { readonly movedKeys: number; readonly pauseDurations: DurationCounts };
}

export function registerShardMetrics(registry: Registry, shards: ShardMetricsSource): void {
  followGauge(
    registry,
    { name: "ferrite_shard_id", help: "The ID of this node's shard; 0 in an unsharded cluster." },
    () => shards.slots.record?.id ?? 0,
  );
  followGauge(
    registry,
    { name: "ferrite_shard_slots", help: "Hash slots that this node's shard owns, of 16,384." },
    () => countSlots(shards.slots.record?.owned ?? ALL_SLOTS),
  );
  followLabelledGauge(registry, {
    name: "ferrite_shard_in_contact",
    help:
      "1 if this node knows that the shard had a leader in the last 10 seconds, else 0. " +
      "Absent in an unsharded cluster, and for invited shards that have not joined yet.",
    label: "shard_id",
    read: () =>
      (shards.slots.record?.map.shards ?? [])
        .filter(({ clusterId, slots }) => clusterId !== null || slots.length > 0)
        .map(({ id }) => [String(id), Number(shards.statusOf(id).isInContact)]),
  });
  followLabelledGauge(registry, {
    name: "ferrite_shard_behind",
    help:
      "1 if the shard is not known to have the latest users, functions, index definitions and " +
      "shared settings, else 0. Only the nodes of the first shard report it.",
    label: "shard_id",
    read: () =>
      (shards.slots.isSecondary ? [] : (shards.slots.record?.map.shards.slice(1) ?? [])).map(
        ({ id }) => [String(id), Number(shards.shardsBehind.includes(id))],
      ),
  });
  followGauge(
    registry,
    {
      name: "ferrite_shard_planned_moves",
      help: "Moves of slots that are running or waiting, in the whole cluster.",
    },
    () => shards.slots.record?.map.moves.length ?? 0,
  );
  followCounter(
    registry,
    {
      name: "ferrite_shard_moved_keys_total",
      help: "Keys that this node has moved to other shards while it was the leader.",
    },
    () => shards.mover.movedKeys,
  );
  const pauses = {
    name: "ferrite_shard_move_pause_seconds",
    help: "How long the slots of each move were paused, measured on the leader of the source.",
  };
  registry.registerMetric(new DurationHistogram(pauses, () => shards.mover.pauseDurations));
}
