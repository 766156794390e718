/** The settings of SLOWLOG, LATENCY and DEBUG: a part of the table in schema.ts. */
import { percentiles } from "../kinds/percentiles-kind.ts";
import { choice, count, countOrOff, yesNo } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

type WatchingField =
  | "slowLogMicroseconds"
  | "slowLogLengthMax"
  | "latencyThresholdMs"
  | "latencyTracking"
  | "latencyPercentiles"
  | "debugCommand";

export const WATCHING_SETTINGS: {
  readonly [Field in WatchingField]: Setting<SettingValues[Field]>;
} = {
  slowLogMicroseconds: {
    name: "slowlog-log-slower-than",
    group: "observability",
    kind: countOrOff,
    defaultText: "10000",
    about:
      "Minimum duration, in microseconds, for a command to be recorded in SLOWLOG; -1 disables " +
      "it. For fast commands such as GET and SET, only one call in 64 is timed. Below 1000, " +
      "every call is timed, which reduces throughput.",
    live: true,
  },
  slowLogLengthMax: {
    name: "slowlog-max-len",
    group: "observability",
    kind: count,
    defaultText: "128",
    about: "Maximum number of entries in SLOWLOG.",
    live: true,
  },
  latencyThresholdMs: {
    name: "latency-monitor-threshold",
    group: "observability",
    kind: count,
    defaultText: "0",
    about: "Minimum delay, in milliseconds, that LATENCY records. 0 disables it.",
    live: true,
  },
  latencyTracking: {
    name: "latency-tracking",
    group: "observability",
    kind: yesNo,
    defaultText: "yes",
    about: "Whether per-command latency is tracked, for LATENCY HISTOGRAM and INFO latencystats.",
    live: true,
  },
  latencyPercentiles: {
    name: "latency-tracking-info-percentiles",
    group: "observability",
    kind: percentiles,
    defaultText: "50 99 99.9",
    about: "Percentiles that INFO latencystats shows.",
    live: true,
  },
  debugCommand: {
    name: "enable-debug-command",
    group: "security",
    kind: choice(["no", "yes", "local"]),
    defaultText: "no",
    about:
      "Which clients may use DEBUG, in addition to their ACL rules: none, all, or only local " +
      "clients. The command exists for the test suites of client libraries.",
  },
};
