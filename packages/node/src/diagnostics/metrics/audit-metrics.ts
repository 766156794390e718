/** What the audit trail takes, keeps and loses. */
import type { Registry } from "prom-client";
import type { AuditLogView, SinkStatus } from "../../engine/commands/views/audit-log-view.ts";
import {
  followCounter,
  followGauge,
  followLabelledCounter,
  followLabelledGauge,
} from "./running-counter.ts";

/** What these metrics read of the trail. */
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

export function registerAuditMetrics(registry: Registry, source: AuditMetricsSource): void {
  const counter = (name: string, help: string, read: () => number): void =>
    followCounter(registry, { name: `ferrite_audit_${name}_total`, help }, read);
  counter("records", "Audit records created.", () => source.status().records);
  counter(
    "repeated_events",
    "Repeated identical failures that were summarized instead of recorded individually.",
    () => {
      return source.status().repeated;
    },
  );
  counter("dropped_events", "Audit events dropped because the queue was full.", () => {
    return source.status().dropped;
  });
  followGauge(
    registry,
    { name: "ferrite_audit_sequence", help: "Sequence number of the newest audit record." },
    () => source.status().head.sequence,
  );
  followGauge(
    registry,
    {
      name: "ferrite_audit_anchored_sequence",
      help:
        "Sequence number of the newest audit record anchored in the cluster; 0 before the " +
        "first anchor.",
    },
    () => source.status().anchored?.sequence ?? 0,
  );
  followGauge(
    registry,
    {
      name: "ferrite_audit_refusing",
      help: "1 while commands that must be audited are rejected.",
    },
    () => source.status().refusal !== null,
  );
  registerSinks(registry, source);
}

function registerSinks(registry: Registry, source: AuditMetricsSource): void {
  for (const [field, name, help] of SINK_COUNTERS) {
    followLabelledCounter(registry, {
      name: `ferrite_audit_sink_${name}_total`,
      help,
      label: "sink",
      read: () => source.status().sinks.map((sink) => [sink.name, sink[field]] as const),
    });
  }
  for (const [name, help, read] of SINK_GAUGES) {
    followLabelledGauge(registry, {
      name: `ferrite_audit_sink_${name}`,
      help,
      label: "sink",
      read: () => source.status().sinks.map((sink) => [sink.name, read(sink)] as const),
    });
  }
}
