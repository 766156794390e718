/** The links to other nodes: what travels, who was refused, and how long the certificates of the others last. */
import type { Registry } from "prom-client";
import type { PeerCounters } from "../../cluster/transport/counters.ts";
import type { PeerNetwork } from "../../cluster/transport/network.ts";
import { followCounter, followLabelledCounter, followLabelledGauge } from "./running-counter.ts";

/** What these metrics read of the links. */
export type PeerMetricsSource = Pick<PeerNetwork, "counters" | "refusals" | "certificateExpiries">;

type PlainCounter = Exclude<keyof PeerCounters, "refusalsSent" | "refusalsReceived">;

const COUNTERS: readonly (readonly [PlainCounter, string, string])[] = [
  ["bytesSent", "sent_bytes", "Bytes of frames sent to other nodes."],
  ["bytesReceived", "received_bytes", "Bytes of frames received from other nodes."],
  ["framesSent", "sent_frames", "Frames sent to other nodes."],
  ["framesReceived", "received_frames", "Frames received from other nodes."],
  ["fragmentsSent", "sent_fragments", "Fragments of large frames sent to other nodes."],
  [
    "fragmentsReceived",
    "received_fragments",
    "Fragments of large frames received from other nodes.",
  ],
  ["dials", "dials", "Attempts to connect to another node."],
  ["linksOpened", "links_opened", "Outgoing peer connections established."],
  ["linksRenewed", "links_renewed", "Peer connections replaced because a certificate was renewed."],
  ["linksLost", "links_lost", "Outgoing peer connections lost."],
  ["linksAccepted", "links_accepted", "Incoming peer connections established."],
  [
    "linksStalled",
    "links_stalled",
    "Peer connections closed because the other node stopped reading.",
  ],
  [
    "handshakesFailed",
    "failed_handshakes",
    "Peer connections that failed before the handshake completed.",
  ],
  [
    "handshakesRefused",
    "rejected_connections",
    "Peer connections closed before the handshake because too many were pending.",
  ],
  ["protocolErrors", "protocol_errors", "Peer connections closed because of a framing error."],
  ["droppedNoLink", "unlinked_messages", "Peer messages dropped because there was no connection."],
  [
    "droppedQueueFull",
    "overflowed_messages",
    "Peer messages dropped because the connection's queue was full.",
  ],
  [
    "droppedRepeated",
    "repeated_messages",
    "Peer messages dropped because an identical message was already queued.",
  ],
  [
    "droppedTooLarge",
    "oversized_messages",
    "Peer messages dropped because they exceeded the maximum frame size.",
  ],
];

export function registerPeerMetrics(registry: Registry, source: PeerMetricsSource): void {
  for (const [field, name, help] of COUNTERS) {
    followCounter(registry, { name: `ferrite_peer_${name}_total`, help }, () => {
      return source.counters[field];
    });
  }
  followLabelledCounter(registry, {
    name: "ferrite_peer_refusals_total",
    help: "Peer connections that this node rejected or closed, by reason.",
    label: "reason",
    read: () => Object.entries(source.refusals),
  });
  followLabelledCounter(registry, {
    name: "ferrite_peer_refusals_received_total",
    help: "Peer connections from this node that another node rejected, by reason.",
    label: "reason",
    read: () => Object.entries(source.counters.refusalsReceived),
  });
  followLabelledGauge(registry, {
    name: "ferrite_peer_certificate_expiry_timestamp_seconds",
    help: "Unix time at which the certificate last presented by each peer expires.",
    label: "peer",
    read: () =>
      source
        .certificateExpiries()
        .map(({ peer, validUntilMs }) => [peer, validUntilMs / 1000] as const),
  });
}
