/** Metrics of logins, ACL denials and the audit log. They contain no user names or addresses. */
import type { Metric } from "prom-client";
import type { UserTable } from "@ferrite/acl";
import { counter, counterBy, counters, gauge, gaugeBy, gauges } from "./metric.ts";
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

export function authMetrics(source: AuthMetricsSource): Metric[] {
  return [
    ...counters("ferrite", () => source.counters, {
      accepted: ["auth_accepted", "Successful logins."],
      refused: ["auth_failures", "Logins rejected because of a wrong user name or password."],
      throttled: ["auth_throttled", "Logins delayed or rejected because of earlier failures."],
      busy: ["auth_busy", "Logins rejected because the password hashing queue was full."],
      failed: ["auth_errors", "Logins whose password could not be checked."],
      fromCache: ["auth_cached", "Logins accepted from the cache, without hashing."],
      rehashed: ["auth_rehashed", "Password hashes upgraded to more iterations at login."],
    }),
    counter(
      "ferrite_auth_hashing_restarts_total",
      "Restarts of the password hashing thread after a failure.",
      () => source.hashingRestarts(),
    ),
    ...gauges("ferrite_auth", () => source, {
      hashingQueue: "Passwords waiting to be hashed.",
      delayedUsers: "Pairs of user and address whose logins are throttled.",
      delayedAddresses: "Addresses whose logins are throttled.",
      unauthenticatedClients: "Connected clients that still have to authenticate.",
    }),
  ];
}

export interface AccessMetricsSource {
  users(): Pick<UserTable, "revision" | "size">;
  readonly denials: Readonly<DenialCounters>;
}

export function accessMetrics(source: AccessMetricsSource): Metric[] {
  return [
    ...counters("ferrite_acl_denied", () => source.denials, {
      deniedCommands: ["commands", "Requests denied because the user may not run the command."],
      deniedKeys: ["keys", "Requests denied because the user may not access a key."],
      deniedChannels: ["channels", "Requests denied because the user may not access a channel."],
      deniedCertificates: [
        "certificates",
        "Clients whose certificate did not map to a usable user.",
      ],
    }),
    ...gauges("ferrite_acl", () => source.users(), {
      revision:
        "User changes applied by this node. The value differs between nodes only while one " +
        "lags.",
      size: ["users", "Number of ACL users."],
    }),
  ];
}

export type AuditMetricsSource = Pick<AuditLogView, "status">;

export function auditMetrics(source: AuditMetricsSource): Metric[] {
  const sinkCounter = (name: string, help: string, field: "delivered" | "failures" | "dropped") =>
    counterBy("sink", `ferrite_audit_sink_${name}_total`, help, () =>
      source.status().sinks.map((sink) => [sink.name, sink[field]]),
    );
  const sinkGauge = (name: string, help: string, read: (sink: SinkStatus) => number | boolean) =>
    gaugeBy("sink", `ferrite_audit_sink_${name}`, help, () =>
      source.status().sinks.map((sink) => [sink.name, read(sink)]),
    );
  return [
    ...counters("ferrite_audit", () => source.status(), {
      records: "Audit records created.",
      repeated: [
        "repeated_events",
        "Repeated failures and data commands that were summarized instead of recorded individually.",
      ],
      dropped: ["dropped_events", "Audit events dropped because the queue was full."],
    }),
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
    sinkCounter("records_delivered", "Audit records written to a sink.", "delivered"),
    sinkCounter(
      "delivery_failures",
      "Failed writes to an audit sink. They are retried.",
      "failures",
    ),
    sinkCounter("records_dropped", "Audit records that were dropped for a sink.", "dropped"),
    sinkGauge("queue_records", "Audit records queued for a sink.", (sink) => sink.queuedRecords),
    sinkGauge(
      "queue_bytes",
      "Bytes of audit records queued for a sink.",
      (sink) => sink.queuedBytes,
    ),
    sinkGauge(
      "up",
      "1 when the last write to an audit sink succeeded.",
      (sink) => sink.failure === null,
    ),
  ];
}
