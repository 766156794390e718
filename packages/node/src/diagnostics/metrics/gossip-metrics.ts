/** What members tell each other besides the log: whether it works, what it costs, and who is missed. */
import type { Registry } from "prom-client";
import type { GossipService } from "../../cluster/gossip/gossip-service.ts";
import {
  followCounter,
  followGauge,
  followLabelledCounter,
  followLabelledGauge,
} from "./running-counter.ts";

/** What these metrics read of gossip. */
export type GossipMetricsSource = Pick<
  GossipService,
  "address" | "problem" | "neighbours" | "report" | "rows"
>;

export function registerGossipMetrics(registry: Registry, source: GossipMetricsSource): void {
  registerState(registry, source);
  followCounter(
    registry,
    {
      name: "ferrite_gossip_received_messages_total",
      help:
        "Gossip messages received, including duplicates. Resets when the gossip thread " +
        "restarts.",
    },
    () => source.report?.counters.messagesReceived ?? 0,
  );
  followCounter(
    registry,
    {
      name: "ferrite_gossip_received_bytes_total",
      help: "Bytes of gossip received, excluding encryption and TCP overhead.",
    },
    () => source.report?.counters.bytesReceived ?? 0,
  );
  followLabelledCounter(registry, {
    name: "ferrite_gossip_dropped_messages_total",
    help: "Gossip messages from members that were rejected, by reason.",
    label: "reason",
    read: () => Object.entries(source.report?.dropped ?? {}),
  });
  followLabelledCounter(registry, {
    name: "ferrite_gossip_ended_connections_total",
    help:
      "Gossip connections rejected from non-members, or closed because a member sent too much " +
      "or was not receiving.",
    label: "reason",
    read: () => {
      const counters = source.report?.counters;
      return [
        ["stranger", counters?.strangersRefused ?? 0],
        ["flood", counters?.floodsEnded ?? 0],
        ["deaf", counters?.deafEnded ?? 0],
      ];
    },
  });
}

function registerState(registry: Registry, source: GossipMetricsSource): void {
  followGauge(
    registry,
    {
      name: "ferrite_gossip_up",
      help:
        "1 while gossip is working; 0 while its port is closed or no member receives this " +
        "node's messages.",
    },
    () => source.address !== null && source.problem === null,
  );
  followGauge(
    registry,
    {
      name: "ferrite_gossip_neighbours",
      help: "Members that receive gossip directly from this node.",
    },
    () => source.neighbours,
  );
  followLabelledGauge(registry, {
    name: "ferrite_gossip_member_suspicions",
    help: "Number of members that report a member as unresponsive.",
    label: "member",
    read: () => source.rows().map(({ name, suspectedBy }) => [name, suspectedBy.length] as const),
  });
}
