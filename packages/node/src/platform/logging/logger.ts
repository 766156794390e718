/** The node's logger, which writes structured lines and redacts secrets. */
import { pino, type DestinationStream, type Logger } from "pino";
import { standardOutput } from "./standard-output.ts";

export { standardError, standardOutput } from "./standard-output.ts";

export type LogLevel = "trace" | "debug" | "info" | "warn" | "error";

export interface LoggerOptions {
  readonly level: LogLevel;
  /** Included in every line, to distinguish the nodes in a shared log. */
  readonly nodeName: string;
  /** Defaults to `standardDestination`. */
  readonly destination?: DestinationStream;
}

/** Redacted at the top level and one level down. This is only a safety net: code should not log these fields. */
const SECRET_FIELDS: readonly string[] = [
  "password",
  "requirepass",
  "clusterToken",
  "cluster-token",
  "joinToken",
  "join-token",
  "authorization",
  "token",
  "privateKey",
  "key",
];

/** Writes JSON lines with the level as a word and an ISO timestamp. */
export function createLogger(options: LoggerOptions): Logger {
  return pino(
    {
      level: options.level,
      base: { node: options.nodeName },
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      redact: {
        paths: SECRET_FIELDS.flatMap((field) => [`["${field}"]`, `*["${field}"]`]),
        censor: "(redacted)",
      },
    },
    options.destination ?? standardDestination(options.nodeName),
  );
}

/** Writes to standard output, and logs a warning after lines were dropped. `format` converts each JSON line. */
export function standardDestination(
  nodeName: string,
  format: (line: string) => string = (line) => line,
): DestinationStream {
  const output = standardOutput();
  output.describeLost = ({ count, reason }) => {
    let text = "";
    const destination = { write: (line: string) => void (text = format(line)) };
    createLogger({ level: "warn", nodeName, destination }).warn(
      { lines: count, reason },
      "log lines are missing before this one: they could not be written",
    );
    return text;
  };
  return { write: (line) => output.write(format(line)) };
}
