/** What clients publish, and who listens. */
import type { Registry } from "prom-client";
import type { SubscriptionKind } from "../../engine/commands/views/client-subscriptions.ts";
import type { PubSubCounters } from "../../server/pubsub/pubsub.ts";
import { followCounter, followGauge } from "./running-counter.ts";

export interface PubSubMetricsSource {
  readonly counters: PubSubCounters;
  size(kind: SubscriptionKind): number;
}

const COUNTERS: readonly (readonly [keyof PubSubCounters, string, string])[] = [
  ["published", "published_messages", "Messages published by clients of this node."],
  [
    "delivered",
    "delivered_messages",
    "Messages delivered to clients of this node, counted per receiver. Includes keyspace " +
      "notifications.",
  ],
  [
    "unconfirmed",
    "unconfirmed_messages",
    "Messages published on this node that subscribers elsewhere may have missed, counted per " +
      "unreachable or stalled member.",
  ],
  [
    "withheld",
    "withheld_messages",
    "Messages that subscribers on this node missed while it was starting or partitioned, " +
      "counted per receiver.",
  ],
  [
    "droppedClients",
    "dropped_clients",
    "Subscribers disconnected for exceeding client-output-buffer-limit.",
  ],
];

const KINDS: readonly (readonly [SubscriptionKind, string, string])[] = [
  ["channel", "channels", "Channels with subscribers on this node."],
  ["pattern", "patterns", "Patterns with subscribers on this node."],
  ["shard", "shard_channels", "Shard channels with subscribers on this node."],
];

export function registerPubSubMetrics(registry: Registry, pubsub: PubSubMetricsSource): void {
  for (const [field, name, help] of COUNTERS) {
    const metric = { name: `ferrite_pubsub_${name}_total`, help };
    followCounter(registry, metric, () => pubsub.counters[field]);
  }
  for (const [kind, name, help] of KINDS) {
    followGauge(registry, { name: `ferrite_pubsub_${name}`, help }, () => pubsub.size(kind));
  }
}
