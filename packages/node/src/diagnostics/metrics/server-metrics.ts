/** Metrics of client traffic: connections, commands, pub/sub, latency and rejected HTTP requests. */
import type { Metric } from "prom-client";
import { counter, counterBy, counters, gauge, gauges, histogram, snakeCase } from "./metric.ts";
import type { ServerView } from "../../server/commands/server-view.ts";
import type { Statistics } from "../../server/monitoring/statistics.ts";
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import type { PubSubCounters } from "../../server/pubsub/pubsub.ts";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { HttpRefusals } from "../../server/http/counters.ts";

export type ServerMetricsSource = Pick<
  ServerView,
  "counters" | "tls" | "clientCount" | "reservedClientCount" | "startedAtMs" | "ferriteVersion"
> & {
  readonly statistics: Pick<Statistics, "commands" | "errors">;
  readonly watch: { readonly slowLog: { readonly total: number } };
};

export function serverMetrics(server: ServerMetricsSource): Metric[] {
  const { tls } = server;
  return [
    ...counters("ferrite", () => server.counters, {
      connectionsReceived: "Connections accepted from clients.",
      rejectedConnections: ["connections_rejected", "Connections rejected because of maxclients."],
      commandsProcessed: "Commands processed.",
      netInputBytes: ["network_input_bytes", "Bytes received from clients."],
      netOutputBytes: ["network_output_bytes", "Bytes sent to clients."],
      keyspaceHits: "Reads that found their key.",
      keyspaceMisses: "Reads that did not find their key.",
      expiredKeys: ["keyspace_expired_keys", "Keys removed because they expired."],
      evictedKeys: ["keyspace_evicted_keys", "Keys evicted because of maxmemory."],
      errorReplies: "Error replies sent.",
      protocolErrors: "Connections closed because of malformed input.",
    }),
    ...gauges("ferrite", () => server, {
      clientCount: ["connected_clients", "Currently connected clients."],
      reservedClientCount: [
        "reserved_clients",
        "Clients connected beyond maxclients, in slots reserved for administrators.",
      ],
    }),
    gauge(
      "ferrite_start_time_seconds",
      "Unix time at which the server started.",
      () => server.startedAtMs / 1000,
    ),
    counterBy(
      "command",
      "ferrite_command_calls_total",
      "Calls by command. Only known commands are counted.",
      () => server.statistics.commands().map((command) => [command.name, command.calls]),
    ),
    counterBy(
      "command",
      "ferrite_command_failures_total",
      "Calls that returned an error, including rejected calls, by command.",
      () =>
        server.statistics
          .commands()
          .map((command) => [command.name, command.failedCalls + command.rejectedCalls]),
    ),
    counterBy(
      "command",
      "ferrite_command_run_seconds_total",
      "Execution time by command. Writes are counted on the node that the client is connected " +
        "to.",
      () =>
        server.statistics.commands().map((command) => [command.name, command.microseconds / 1e6]),
    ),
    counter(
      "ferrite_slow_commands_total",
      "Commands that took at least slowlog-log-slower-than.",
      () => server.watch.slowLog.total,
    ),
    ...counters("ferrite", () => tls, {
      handshakes: ["tls_handshakes", "Completed TLS handshakes with clients."],
      plaintextRefusals: ["tls_required_refusals", "Requests rejected because TLS is required."],
      certificatesClosed: [
        "tls_certificates_closed",
        "Connections closed because their certificate was no longer valid.",
      ],
    }),
    gauge(
      "ferrite_tls_connected_clients",
      "Clients currently connected over TLS.",
      () => tls.connectedClients,
    ),
    counterBy(
      "reason",
      "ferrite_tls_handshake_failures_total",
      "Failed TLS handshakes with clients, by reason.",
      () => tls.failuresByReason(),
    ),
    counterBy("code", "ferrite_errors_total", "Error replies by error code.", () =>
      server.statistics.errors(),
    ),
  ];
}

export interface PubSubMetricsSource {
  readonly counters: PubSubCounters;
  size(kind: SubscriptionKind): number;
}

const KINDS: readonly (readonly [SubscriptionKind, string, string])[] = [
  ["channel", "channels", "Channels with subscribers on this node."],
  ["pattern", "patterns", "Patterns with subscribers on this node."],
  ["shard", "shard_channels", "Shard channels with subscribers on this node."],
];

export function pubsubMetrics(pubsub: PubSubMetricsSource): Metric[] {
  return [
    ...counters("ferrite_pubsub", () => pubsub.counters, {
      published: ["published_messages", "Messages published by clients of this node."],
      delivered: [
        "delivered_messages",
        "Messages delivered to clients of this node, counted per receiver. Includes keyspace " +
          "notifications.",
      ],
      unconfirmed: [
        "unconfirmed_messages",
        "Messages published on this node that subscribers elsewhere may have missed, counted per " +
          "unreachable or stalled member.",
      ],
      withheld: [
        "withheld_messages",
        "Messages that subscribers on this node missed while it was starting or partitioned, " +
          "counted per receiver.",
      ],
      interruptedClients:
        "Subscribers disconnected because they may have missed a message or keyspace notification.",
      droppedClients: "Subscribers disconnected for exceeding client-output-buffer-limit.",
    }),
    ...KINDS.map(([kind, name, help]) =>
      gauge(`ferrite_pubsub_${name}`, help, () => pubsub.size(kind)),
    ),
  ];
}

export interface LatencyMetricsSource {
  /** Replica.writeDurations */
  readonly writes: DurationCounts;
  /** Statistics.durations */
  readonly commands: DurationCounts;
}

export function latencyMetrics(source: LatencyMetricsSource): Metric[] {
  return [
    histogram(
      "ferrite_write_duration_seconds",
      "Latency of writes through this node, until they are committed and applied. Writes " +
        "committed in one batch all count with the latency of the first.",
      () => source.writes,
    ),
    histogram(
      "ferrite_command_duration_seconds",
      "Execution time of reads and other commands that are not replicated. One call in 64 is " +
        "sampled.",
      () => source.commands,
    ),
  ];
}

export interface HttpMetricsSource {
  readonly refusals: Readonly<HttpRefusals>;
  /** Why the token file is invalid, or null. */
  tokenFileRefusal(): string | null;
}

export function httpMetrics(source: HttpMetricsSource): Metric[] {
  return [
    counterBy(
      "reason",
      "ferrite_http_refused_requests_total",
      "HTTP requests rejected before they reached a route, by reason. Excludes health probes.",
      () => Object.entries(source.refusals).map(([field, count]) => [snakeCase(field), count]),
    ),
    gauge(
      "ferrite_http_token_file_refused",
      "1 while the token file is invalid or missing and the previous tokens remain in use.",
      () => source.tokenFileRefusal() !== null,
    ),
  ];
}
