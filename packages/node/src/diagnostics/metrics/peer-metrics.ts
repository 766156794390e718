/** Metrics of the traffic between nodes: peer connections, gossip and the failure detector. */
import type { Metric } from "prom-client";
import { counter, counterBy, counters, gauge, gaugeBy } from "./metric.ts";
import type { PeerNetwork } from "../../cluster/transport/network.ts";
import type { GossipService } from "../../cluster/gossip/gossip-service.ts";
import { isMissing } from "../../cluster/replica/members/liveness-view.ts";
import type { ProbeService } from "../../cluster/failure-detector/probe-service.ts";

export type PeerMetricsSource = Pick<PeerNetwork, "counters" | "refusals" | "certificateExpiries">;

export function peerMetrics(source: PeerMetricsSource): Metric[] {
  return [
    ...counters("ferrite_peer", () => source.counters, {
      bytesSent: ["sent_bytes", "Bytes of frames sent to other nodes."],
      bytesReceived: ["received_bytes", "Bytes of frames received from other nodes."],
      framesSent: ["sent_frames", "Frames sent to other nodes."],
      framesReceived: ["received_frames", "Frames received from other nodes."],
      fragmentsSent: ["sent_fragments", "Fragments of large frames sent to other nodes."],
      fragmentsReceived: [
        "received_fragments",
        "Fragments of large frames received from other nodes.",
      ],
      dials: "Attempts to connect to another node.",
      linksOpened: "Outgoing peer connections established.",
      linksRenewed: "Peer connections replaced because a certificate was renewed.",
      linksLost: "Outgoing peer connections lost.",
      linksAccepted: "Incoming peer connections established.",
      linksStalled: "Peer connections closed because the other node stopped reading.",
      handshakesFailed: [
        "failed_handshakes",
        "Peer connections that failed before the handshake completed.",
      ],
      handshakesRefused: [
        "rejected_connections",
        "Peer connections closed before the handshake because too many were pending.",
      ],
      protocolErrors: "Peer connections closed because of a framing error.",
      droppedNoLink: [
        "unlinked_messages",
        "Peer messages dropped because there was no connection.",
      ],
      droppedQueueFull: [
        "overflowed_messages",
        "Peer messages dropped because the connection's queue was full.",
      ],
      droppedRepeated: [
        "repeated_messages",
        "Peer messages dropped because an identical message was already queued.",
      ],
      droppedTooLarge: [
        "oversized_messages",
        "Peer messages dropped because they exceeded the maximum frame size.",
      ],
    }),
    counterBy(
      "reason",
      "ferrite_peer_refusals_total",
      "Peer connections that this node rejected or closed, by reason.",
      () => Object.entries(source.refusals),
    ),
    counterBy(
      "reason",
      "ferrite_peer_refusals_received_total",
      "Peer connections from this node that another node rejected, by reason.",
      () => Object.entries(source.counters.refusalsReceived),
    ),
    gaugeBy(
      "peer",
      "ferrite_peer_certificate_expiry_timestamp_seconds",
      "Unix time at which the certificate last presented by each peer expires.",
      () =>
        source.certificateExpiries().map(({ peer, validUntilMs }) => [peer, validUntilMs / 1000]),
    ),
  ];
}

export type GossipMetricsSource = Pick<
  GossipService,
  "address" | "problem" | "neighbours" | "report" | "rows"
>;

export function gossipMetrics(source: GossipMetricsSource): Metric[] {
  return [
    gauge(
      "ferrite_gossip_up",
      "1 while gossip is working; 0 while its port is closed or no member receives this " +
        "node's messages.",
      () => source.address !== null && source.problem === null,
    ),
    gauge(
      "ferrite_gossip_neighbours",
      "Members that receive gossip directly from this node.",
      () => source.neighbours,
    ),
    gaugeBy(
      "member",
      "ferrite_gossip_member_suspicions",
      "Number of members that report a member as unresponsive.",
      () => source.rows().map(({ name, suspectedBy }) => [name, suspectedBy.length]),
    ),
    counter(
      "ferrite_gossip_received_messages_total",
      "Gossip messages received, including duplicates. Resets when the gossip thread " +
        "restarts.",
      () => source.report?.counters.messagesReceived ?? 0,
    ),
    counter(
      "ferrite_gossip_received_bytes_total",
      "Bytes of gossip received, excluding encryption and TCP overhead.",
      () => source.report?.counters.bytesReceived ?? 0,
    ),
    counterBy(
      "reason",
      "ferrite_gossip_dropped_messages_total",
      "Gossip messages from members that were rejected, by reason.",
      () => Object.entries(source.report?.dropped ?? {}),
    ),
    counterBy(
      "reason",
      "ferrite_gossip_ended_connections_total",
      "Gossip connections rejected from non-members, or closed because a member sent too much " +
        "or was not receiving.",
      () => {
        const counters = source.report?.counters;
        return [
          ["stranger", counters?.strangersRefused ?? 0],
          ["flood", counters?.floodsEnded ?? 0],
          ["deaf", counters?.deafEnded ?? 0],
        ];
      },
    ),
  ];
}

export type ProbeMetricsSource = Pick<ProbeService, "counters" | "watched">;

export function probeMetrics(source: ProbeMetricsSource): Metric[] {
  return [
    ...counters("ferrite_probe", () => source.counters, {
      sent: ["sent_datagrams", "Failure detector datagrams sent to other members."],
      received: ["received_datagrams", "Failure detector datagrams received from any source."],
      sendFailures: [
        "failed_sends",
        "Failure detector datagrams that the operating system failed to send.",
      ],
      floods:
        "Times the UDP port was closed for the rest of a second because of excessive traffic.",
      suspicions: "Times a member stopped responding to pings.",
      leaderSuspicions: "Elections started early, before the election timeout.",
    }),
    counterBy(
      "reason",
      "ferrite_probe_dropped_datagrams_total",
      "Failure detector datagrams that were ignored, by reason.",
      () => Object.entries(source.counters.dropped),
    ),
    gaugeBy(
      "member",
      "ferrite_probe_member_suspected",
      "1 for a member that does not respond to this node's pings.",
      () => source.watched().map(({ name, health }) => [name, Number(isMissing(health))]),
    ),
    gaugeBy(
      "member",
      "ferrite_probe_response_seconds",
      "Average round-trip time of recent pings to a member.",
      () =>
        source
          .watched()
          .flatMap(({ name, responseMs }) =>
            responseMs === null ? [] : [[name, responseMs / 1000]],
          ),
    ),
  ];
}
