/** The settings of health, metrics and logs: a part of the table in schema.ts. */
import { listenAddress, ownPort } from "../kinds/network-kinds.ts";
import { choice, integer } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

const LOG_LEVEL_ALIASES = { verbose: "debug", notice: "info", warning: "warn" } as const;

type ObservabilityField =
  | "httpBind"
  | "httpPort"
  | "answersPort"
  | "httpConnectionsMax"
  | "logLevel"
  | "logFormat";

export const OBSERVABILITY_SETTINGS: {
  readonly [Field in ObservabilityField]: Setting<SettingValues[Field]>;
} = {
  httpBind: {
    name: "http-bind",
    group: "observability",
    kind: listenAddress,
    defaultText: "127.0.0.1",
    about: "Address to listen on for HTTP (health checks, metrics, API and console).",
    common: true,
  },
  httpPort: {
    name: "http-port",
    group: "observability",
    kind: ownPort,
    defaultText: "8080",
    about: "TCP port for HTTP (health checks, metrics, API and console).",
    common: true,
  },
  answersPort: {
    name: "answers-port",
    preferredName: "semantic-cache-port",
    group: "observability",
    kind: ownPort,
    defaultText: "no",
    about:
      "Additional port on http-bind that serves the semantic cache to clients written for " +
      "ferrocache, which expect port 3000. Needs http-port.",
  },
  httpConnectionsMax: {
    name: "http-connections-max",
    group: "observability",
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
    group: "observability",
    kind: choice(["trace", "debug", "info", "warn", "error"], LOG_LEVEL_ALIASES),
    defaultText: "info",
    about: "Log level. The Redis levels verbose, notice and warning are also accepted.",
    live: true,
    common: true,
  },
  logFormat: {
    name: "log-format",
    group: "observability",
    kind: choice(["auto", "pretty", "json"]),
    defaultText: "auto",
    about: "Log format, human-readable or JSON; auto is pretty on a terminal.",
  },
};
