/** The settings of health, metrics and logs. */
import { listenAddress, ownPort } from "../kinds/network-kinds.ts";
import {
  bytes,
  choice,
  integer,
  count,
  countOrOff,
  yesNo,
  percentiles,
} from "../kinds/value-kinds.ts";
import { settingGroup } from "./setting.ts";

const LOG_LEVEL_ALIASES = { verbose: "debug", notice: "info", warning: "warn" } as const;

export const OBSERVABILITY_SETTINGS = settingGroup("observability", {
  httpBind: {
    name: "http-bind",
    kind: listenAddress,
    defaultText: "127.0.0.1",
    about: "Address to listen on for HTTP (health checks, metrics, API and console).",
    common: true,
  },
  httpPort: {
    name: "http-port",
    kind: ownPort,
    defaultText: "8080",
    about: "TCP port for HTTP (health checks, metrics, API and console).",
    common: true,
  },
  answersPort: {
    name: "answers-port",
    preferredName: "semantic-cache-port",
    kind: ownPort,
    defaultText: "no",
    about:
      "Additional port on http-bind that serves the semantic cache to clients written for " +
      "ferrocache, which expect port 3000. Needs http-port.",
  },
  httpConnectionsMax: {
    name: "http-connections-max",
    kind: integer({ min: 1, max: 1_000_000 }),
    defaultText: "2000",
    about:
      "Maximum number of connections on http-port, and separately on semantic-cache-port. On an " +
      "excess connection, one GET request (such as a health probe) is served, any other request " +
      "gets 503, and the connection is closed. Values above 256 need open files (ulimit -n) in " +
      "addition to those for maxclients.",
    live: true,
  },
  logLevel: {
    name: "loglevel",
    kind: choice(["trace", "debug", "info", "warn", "error"], LOG_LEVEL_ALIASES),
    defaultText: "info",
    about: "Log level. The Redis levels verbose, notice and warning are also accepted.",
    live: true,
    common: true,
  },
  logFormat: {
    name: "log-format",
    kind: choice(["auto", "pretty", "json"]),
    defaultText: "auto",
    about: "Log format, human-readable or JSON; auto is pretty on a terminal.",
  },
  slowLogMicroseconds: {
    name: "slowlog-log-slower-than",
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
    kind: count,
    defaultText: "128",
    about: "Maximum number of entries in SLOWLOG.",
    live: true,
  },
  slowLogWordsMax: {
    name: "slowlog-entry-max-argc",
    kind: integer({ min: 2, max: 2 ** 31 - 1 }),
    defaultText: "32",
    about: "Maximum number of arguments in an entry of SLOWLOG.",
    live: true,
  },
  slowLogWordBytesMax: {
    name: "slowlog-entry-max-string-len",
    kind: bytes({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    defaultText: "128",
    about: "Maximum length of an argument in an entry of SLOWLOG.",
    live: true,
  },
  latencyThresholdMs: {
    name: "latency-monitor-threshold",
    kind: count,
    defaultText: "0",
    about: "Minimum delay, in milliseconds, that LATENCY records. 0 disables it.",
    live: true,
  },
  latencyTracking: {
    name: "latency-tracking",
    kind: yesNo,
    defaultText: "yes",
    about: "Whether per-command latency is tracked, for LATENCY HISTOGRAM and INFO latencystats.",
    live: true,
  },
  latencyPercentiles: {
    name: "latency-tracking-info-percentiles",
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
});
