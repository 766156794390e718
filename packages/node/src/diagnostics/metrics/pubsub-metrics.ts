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
  ["published", "published_messages", "Messages that clients of this node have published."],
  [
    "delivered",
    "delivered_messages",
    "Messages given to clients of this node, each receiver counted; events of keys too.",
  ],
  [
    "unconfirmed",
    "unconfirmed_messages",
    "Messages published here that subscribers elsewhere may have missed, counted for each member that was out of contact or stood still.",
  ],
  [
    "withheld",
    "withheld_messages",
    "Messages that subscribers of this node missed while it started or was cut off, each receiver counted.",
  ],
  [
    "droppedClients",
    "dropped_clients",
    "Subscribers closed because they did not take their messages (client-output-buffer-limit).",
  ],
];

const KINDS: readonly (readonly [SubscriptionKind, string, string])[] = [
  ["channel", "channels", "Channels that clients of this node listen to."],
  ["pattern", "patterns", "Patterns that clients of this node listen by."],
  ["shard", "shard_channels", "Shard channels that clients of this node listen to."],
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
