/** Where a node's log lines go: standard output, made pretty for a terminal, and warnings also to the parent. */
import { createLogger, standardDestination } from "@ferrite/node/logging";
import type { NodeConfig } from "@ferrite/node/config";
import { multistream, type Logger } from "pino";
import type { ProcessPort } from "../world.ts";
import { tellParent } from "./supervision.ts";

export interface NodeLoggerOptions {
  readonly color: boolean;
  /** The parent that shows warnings, or null. */
  readonly parent: ProcessPort | null;
}

export async function createNodeLogger(
  config: NodeConfig,
  options: NodeLoggerOptions,
): Promise<Logger> {
  const { nodeName, logLevel: level } = config;
  const format = config.logFormat === "pretty" ? await prettyFormat(options.color) : undefined;
  const output = standardDestination(nodeName, format);
  const { parent } = options;
  if (parent === null) return createLogger({ level, nodeName, destination: output });
  const toParent = {
    write: (line: string): void => tellParent(parent, { kind: "warning", line }),
  };
  const destination = multistream([
    { level: "trace", stream: output },
    { level: "warn", stream: toParent },
  ]);
  return createLogger({ level, nodeName, destination });
}

/** Loaded on demand, because a node that logs JSON would only keep it in memory. */
async function prettyFormat(colorize: boolean): Promise<(line: string) => string> {
  const { default: pretty } = await import("pino-pretty");
  return pretty.prettyFactory({
    colorize,
    translateTime: "SYS:HH:MM:ss.l",
    ignore: "pid,hostname,node",
    singleLine: true,
  });
}
