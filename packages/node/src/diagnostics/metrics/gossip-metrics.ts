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
      help: "Gossip messages that came in, copies too. Begins anew when the gossip thread does.",
    },
    () => source.report?.counters.messagesReceived ?? 0,
  );
  followCounter(
    registry,
    {
      name: "ferrite_gossip_received_bytes_total",
      help: "Bytes of gossip that came in, without encryption and TCP.",
    },
    () => source.report?.counters.bytesReceived ?? 0,
  );
  followLabelledCounter(registry, {
    name: "ferrite_gossip_dropped_messages_total",
    help: "Messages of members that were not believed, by reason.",
    label: "reason",
    read: () => Object.entries(source.report?.dropped ?? {}),
  });
  followLabelledCounter(registry, {
    name: "ferrite_gossip_ended_connections_total",
    help: "Gossip connections refused to strangers, or ended as a member sent too much or heard nothing.",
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
      help: "1 while this node gossips, 0 while its port is not open or nobody hears it.",
    },
    () => source.address !== null && source.problem === null,
  );
  followGauge(
    registry,
    { name: "ferrite_gossip_neighbours", help: "Members that hear this node directly." },
    () => source.neighbours,
  );
  followLabelledGauge(registry, {
    name: "ferrite_gossip_member_suspicions",
    help: "How many members say that a member does not answer them.",
    label: "member",
    read: () => source.rows().map(({ name, suspectedBy }) => [name, suspectedBy.length] as const),
  });
}
