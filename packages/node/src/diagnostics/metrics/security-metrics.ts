/** Metrics of logins, ACL denials and the audit log. They contain no user names or addresses. */
import type { Metric } from "prom-client";
import type { UserTable } from "@ferrite/acl";
import { counter, gauge, counterBy, gaugeBy } from "./metric.ts";
import type { AuthenticationCounters } from "../../security/authentication/authenticator.ts";
import type { DenialCounters } from "../../security/authorization/access-control.ts";
import type { AuditLogView, SinkStatus } from "../../security/audit/audit-log-view.ts";

export interface AuthMetricsSource {
  /** Authenticator.counters */
  readonly counters: Readonly<AuthenticationCounters>;
  /** AuthThrottle.delayedUsers: pairs of user and address. */
  delayedUsers(): number;
  /** AuthThrottle.delayedAddresses */
  delayedAddresses(): number;
  /** HashingService.waiting */
  hashingQueue(): number;
  /** HashingService.restarts */
  hashingRestarts(): number;
  /** PreAuthRegistry.count */
  unauthenticatedClients(): number;
}

const AUTH_COUNTERS: readonly (readonly [keyof AuthenticationCounters, string, string])[] = [
  ["accepted", "auth_accepted", "Successful logins."],
  ["refused", "auth_failures", "Logins rejected because of a wrong user name or password."],
  ["throttled", "auth_throttled", "Logins delayed or rejected because of earlier failures."],
  ["busy", "auth_busy", "Logins rejected because the password hashing queue was full."],
  ["failed", "auth_errors", "Logins whose password could not be checked."],
  ["fromCache", "auth_cached", "Logins accepted from the cache, without hashing."],
  ["rehashed", "auth_rehashed", "Password hashes upgraded to more iterations at login."],
];

export function authMetrics(source: AuthMetricsSource): Metric[] {
  const gauges: readonly (readonly [string, string, () => number])[] = [
    ["auth_hashing_queue", "Passwords waiting to be hashed.", () => source.hashingQueue()],
    [
      "auth_delayed_users",
      "Pairs of user and address whose logins are throttled.",
      () => source.delayedUsers(),
    ],
    [
      "auth_delayed_addresses",
      "Addresses whose logins are throttled.",
      () => source.delayedAddresses(),
    ],
    [
      "auth_unauthenticated_clients",
      "Connected clients that still have to authenticate.",
      () => source.unauthenticatedClients(),
    ],
  ];
  return [
    ...AUTH_COUNTERS.map(([field, name, help]) =>
      counter(`ferrite_${name}_total`, help, () => source.counters[field]),
    ),
    counter(
      "ferrite_auth_hashing_restarts_total",
      "Restarts of the password hashing thread after a failure.",
      () => source.hashingRestarts(),
    ),
    ...gauges.map(([name, help, read]) => gauge(`ferrite_${name}`, help, read)),
  ];
}

export interface AccessMetricsSource {
  users(): Pick<UserTable, "revision" | "size">;
  readonly denials: Readonly<DenialCounters>;
}

const DENIALS: readonly (readonly [keyof DenialCounters, string, string])[] = [
  ["deniedCommands", "commands", "Requests denied because the user may not run the command."],
  ["deniedKeys", "keys", "Requests denied because the user may not access a key."],
  ["deniedChannels", "channels", "Requests denied because the user may not access a channel."],
  ["deniedCertificates", "certificates", "Clients whose certificate did not map to a usable user."],
];

export function accessMetrics(source: AccessMetricsSource): Metric[] {
  return [
    ...DENIALS.map(([field, what, help]) =>
      counter(`ferrite_acl_denied_${what}_total`, help, () => source.denials[field]),
    ),
    gauge(
      "ferrite_acl_revision",
      "User changes applied by this node. The value differs between nodes only while one " +
        "lags.",
      () => source.users().revision,
    ),
    gauge("ferrite_acl_users", "Number of ACL users.", () => source.users().size),
  ];
}

export type AuditMetricsSource = Pick<AuditLogView, "status">;

type SinkNumber = "delivered" | "failures" | "dropped";

const SINK_COUNTERS: readonly (readonly [SinkNumber, string, string])[] = [
  ["delivered", "records_delivered", "Audit records written to a sink."],
  ["failures", "delivery_failures", "Failed writes to an audit sink. They are retried."],
  ["dropped", "records_dropped", "Audit records that were dropped for a sink."],
];

const SINK_GAUGES: readonly (readonly [string, string, (sink: SinkStatus) => number])[] = [
  ["queue_records", "Audit records queued for a sink.", (sink) => sink.queuedRecords],
  ["queue_bytes", "Bytes of audit records queued for a sink.", (sink) => sink.queuedBytes],
  [
    "up",
    "1 when the last write to an audit sink succeeded.",
    (sink) => Number(sink.failure === null),
  ],
];

export function auditMetrics(source: AuditMetricsSource): Metric[] {
  return [
    counter("ferrite_audit_records_total", "Audit records created.", () => source.status().records),
    counter(
      "ferrite_audit_repeated_events_total",
      "Repeated failures and data commands that were summarized instead of recorded individually.",
      () => source.status().repeated,
    ),
    counter(
      "ferrite_audit_dropped_events_total",
      "Audit events dropped because the queue was full.",
      () => source.status().dropped,
    ),
    gauge(
      "ferrite_audit_sequence",
      "Sequence number of the newest audit record.",
      () => source.status().head.sequence,
    ),
    gauge(
      "ferrite_audit_anchored_sequence",
      "Sequence number of the newest audit record anchored in the cluster; 0 before the " +
        "first anchor.",
      () => source.status().anchored?.sequence ?? 0,
    ),
    gauge(
      "ferrite_audit_refusing",
      "1 while commands that must be audited are rejected.",
      () => source.status().refusal !== null,
    ),
    ...sinkMetrics(source),
  ];
}

function sinkMetrics(source: AuditMetricsSource): Metric[] {
  return [
    ...SINK_COUNTERS.map(([field, name, help]) =>
      counterBy("sink", `ferrite_audit_sink_${name}_total`, help, () =>
        source.status().sinks.map((sink) => [sink.name, sink[field]]),
      ),
    ),
    ...SINK_GAUGES.map(([name, help, read]) =>
      gaugeBy("sink", `ferrite_audit_sink_${name}`, help, () =>
        source.status().sinks.map((sink) => [sink.name, read(sink)]),
      ),
    ),
  ];
}
