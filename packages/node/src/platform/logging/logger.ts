/** The node's logger: structured lines, secrets hidden whatever is logged. */
import { pino, type DestinationStream, type Logger } from "pino";
import { standardOutput } from "./standard-output.ts";

export { standardError, standardOutput } from "./standard-output.ts";

export type LogLevel = "trace" | "debug" | "info" | "warn" | "error";

export interface LoggerOptions {
  readonly level: LogLevel;
  /** In every line, so that the lines of several nodes can be told apart. */
  readonly nodeName: string;
  /** Where lines go; default: `standardDestination`. */
  readonly destination?: DestinationStream;
}

/**
 * Fields that hold secrets, at the top and one level down. A guard against a slip: nobody should log them in the first
 * place.
 */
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

/** Makes a logger. JSON lines with the level as a word and the time in ISO form, unless the destination changes that. */
export function createLogger(options: LoggerOptions): Logger {
  return pino(
    {
      level: options.level,
      base: { node: options.nodeName },
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: redactedPaths(), censor: "(redacted)" },
    },
    options.destination ?? standardDestination(options.nodeName),
  );
}

/**
 * Standard output. A line that can not be written is lost, and the log says so when it can be written again. `format` makes
 * something else of the JSON.
 */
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

function redactedPaths(): string[] {
  return SECRET_FIELDS.flatMap((field) => [`["${field}"]`, `*["${field}"]`]);
}
