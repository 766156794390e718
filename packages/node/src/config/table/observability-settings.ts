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
    about: "Interface for health checks and metrics.",
    common: true,
  },
  httpPort: {
    name: "http-port",
    group: "observability",
    kind: ownPort,
    defaultText: "8080",
    about: "TCP port for health checks and metrics.",
    common: true,
  },
  answersPort: {
    name: "answers-port",
    group: "observability",
    kind: ownPort,
    defaultText: "no",
    about:
      "TCP port of http-bind for programs that were made for the cache of answers ferrocache, which expect 3000. Needs http-port.",
  },
  httpConnectionsMax: {
    name: "http-connections-max",
    group: "observability",
    kind: integer({ min: 1, max: 1_000_000 }),
    defaultText: "2000",
    about:
      "Connections that http-port keeps, and answers-port as many. On a further one a GET, such as a probe, is answered and all else gets 503; then it is closed. More than 256 need open files (ulimit -n) beyond those for maxclients.",
    live: true,
  },
  logLevel: {
    name: "loglevel",
    group: "observability",
    kind: choice(["trace", "debug", "info", "warn", "error"], LOG_LEVEL_ALIASES),
    defaultText: "info",
    about: "How much is logged. Redis' words verbose, notice and warning are understood.",
    live: true,
    common: true,
  },
  logFormat: {
    name: "log-format",
    group: "observability",
    kind: choice(["auto", "pretty", "json"]),
    defaultText: "auto",
    about: "Log lines for people or for programs; auto is pretty on a terminal.",
  },
};
