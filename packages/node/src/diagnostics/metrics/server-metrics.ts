/** What clients do: connections, commands, bytes, errors. */
import type { Registry } from "prom-client";
import type {
  ServerCounters,
  ServerView,
  TlsView,
} from "../../engine/commands/views/server-view.ts";
import { followCounter, followGauge, followLabelledCounter } from "./running-counter.ts";

const TLS_COUNTERS: readonly (readonly [
  "handshakes" | "plaintextRefusals" | "certificatesClosed",
  string,
  string,
])[] = [
  ["handshakes", "tls_handshakes", "Completed TLS handshakes with clients."],
  ["plaintextRefusals", "tls_required_refusals", "Requests rejected because TLS is required."],
  [
    "certificatesClosed",
    "tls_certificates_closed",
    "Connections closed because their certificate was no longer valid.",
  ],
];

/** What these metrics read of the server. */
export type ServerMetricsSource = Pick<
  ServerView,
  | "counters"
  | "statistics"
  | "slowLog"
  | "tls"
  | "clientCount"
  | "reservedClientCount"
  | "startedAtMs"
  | "ferriteVersion"
>;

const COUNTERS: readonly (readonly [keyof ServerCounters, string, string])[] = [
  ["connectionsReceived", "connections_received", "Connections accepted from clients."],
  ["rejectedConnections", "connections_rejected", "Connections rejected because of maxclients."],
  ["commandsProcessed", "commands_processed", "Commands processed."],
  ["netInputBytes", "network_input_bytes", "Bytes received from clients."],
  ["netOutputBytes", "network_output_bytes", "Bytes sent to clients."],
  ["keyspaceHits", "keyspace_hits", "Reads that found their key."],
  ["keyspaceMisses", "keyspace_misses", "Reads that did not find their key."],
  ["expiredKeys", "keyspace_expired_keys", "Keys removed because they expired."],
  ["evictedKeys", "keyspace_evicted_keys", "Keys evicted because of maxmemory."],
  ["errorReplies", "error_replies", "Error replies sent."],
  ["protocolErrors", "protocol_errors", "Connections closed because of malformed input."],
];

export function registerServerMetrics(registry: Registry, server: ServerMetricsSource): void {
  for (const [field, name, help] of COUNTERS) {
    followCounter(registry, { name: `ferrite_${name}_total`, help }, () => server.counters[field]);
  }
  followGauge(
    registry,
    { name: "ferrite_connected_clients", help: "Currently connected clients." },
    () => server.clientCount,
  );
  followGauge(
    registry,
    {
      name: "ferrite_reserved_clients",
      help: "Clients connected beyond maxclients, in slots reserved for administrators.",
    },
    () => server.reservedClientCount,
  );
  followGauge(
    registry,
    { name: "ferrite_start_time_seconds", help: "Unix time at which the server started." },
    () => server.startedAtMs / 1000,
  );
  followLabelledCounter(registry, {
    name: "ferrite_command_calls_total",
    help: "Calls by command. Only known commands are counted.",
    label: "command",
    read: () =>
      server.statistics.commands().map((command) => [command.name, command.calls] as const),
  });
  followLabelledCounter(registry, {
    name: "ferrite_command_failures_total",
    help: "Calls that returned an error, including rejected calls, by command.",
    label: "command",
    read: () =>
      server.statistics
        .commands()
        .map((command) => [command.name, command.failedCalls + command.rejectedCalls] as const),
  });
  followLabelledCounter(registry, {
    name: "ferrite_command_run_seconds_total",
    help:
      "Execution time by command. Writes are counted on the node that the client is connected " +
      "to.",
    label: "command",
    read: () =>
      server.statistics
        .commands()
        .map((command) => [command.name, command.microseconds / 1e6] as const),
  });
  followCounter(
    registry,
    {
      name: "ferrite_slow_commands_total",
      help: "Commands that took at least slowlog-log-slower-than.",
    },
    () => server.slowLog.total,
  );
  registerTlsMetrics(registry, server.tls);
  followLabelledCounter(registry, {
    name: "ferrite_errors_total",
    help: "Error replies by error code.",
    label: "code",
    read: () => server.statistics.errors(),
  });
}

function registerTlsMetrics(registry: Registry, tls: TlsView): void {
  for (const [field, name, help] of TLS_COUNTERS) {
    followCounter(registry, { name: `ferrite_${name}_total`, help }, () => tls[field]);
  }
  followGauge(
    registry,
    { name: "ferrite_tls_connected_clients", help: "Clients currently connected over TLS." },
    () => tls.connectedClients,
  );
  followLabelledCounter(registry, {
    name: "ferrite_tls_handshake_failures_total",
    help: "Failed TLS handshakes with clients, by reason.",
    label: "reason",
    read: () => tls.failuresByReason(),
  });
}
