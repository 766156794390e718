/** The pings between members on datagrams: what they cost, what was dropped, and who does not answer. */
import type { Registry } from "prom-client";
import { isMissing } from "../../engine/commands/views/liveness-view.ts";
import type { ProbeService } from "../../cluster/failure-detector/probe-service.ts";
import { followCounter, followLabelledCounter, followLabelledGauge } from "./running-counter.ts";

/** What these metrics read of the pings. */
export type ProbeMetricsSource = Pick<ProbeService, "counters" | "watched">;

type PlainCounter = Exclude<keyof ProbeMetricsSource["counters"], "dropped">;

const COUNTERS: readonly (readonly [PlainCounter, string, string])[] = [
  ["sent", "sent_datagrams", "Failure detector datagrams sent to other members."],
  ["received", "received_datagrams", "Failure detector datagrams received from any source."],
  [
    "sendFailures",
    "failed_sends",
    "Failure detector datagrams that the operating system failed to send.",
  ],
  [
    "floods",
    "floods",
    "Times the UDP port was closed for the rest of a second because of excessive traffic.",
  ],
  ["suspicions", "suspicions", "Times a member stopped responding to pings."],
  [
    "leaderSuspicions",
    "leader_suspicions",
    "Elections started early, before the election timeout.",
  ],
];

export function registerProbeMetrics(registry: Registry, source: ProbeMetricsSource): void {
  for (const [field, name, help] of COUNTERS) {
    followCounter(registry, { name: `ferrite_probe_${name}_total`, help }, () => {
      return source.counters[field];
    });
  }
  followLabelledCounter(registry, {
    name: "ferrite_probe_dropped_datagrams_total",
    help: "Failure detector datagrams that were ignored, by reason.",
    label: "reason",
    read: () => Object.entries(source.counters.dropped),
  });
  followLabelledGauge(registry, {
    name: "ferrite_probe_member_suspected",
    help: "1 for a member that does not respond to this node's pings.",
    label: "member",
    read: () => {
      return source.watched().map(({ name, health }) => {
        return [name, Number(isMissing(health))] as const;
      });
    },
  });
  followLabelledGauge(registry, {
    name: "ferrite_probe_response_seconds",
    help: "Average round-trip time of recent pings to a member.",
    label: "member",
    read: () => {
      return source.watched().flatMap(({ name, responseMs }) => {
        return responseMs === null ? [] : [[name, responseMs / 1000] as const];
      });
    },
  });
}
