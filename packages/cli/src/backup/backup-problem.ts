/** Reports errors and warnings from backups and data directories on the command line. */
import { BackupError } from "@ferrite/node/backup";
import type { NodeConfig } from "@ferrite/node/config";
import { createLogger } from "@ferrite/node/logging";
import { CliError } from "../errors.ts";
import { describeStartFailure } from "../start/start-failure.ts";
import type { World } from "../world.ts";
import { KEY_VARIABLE } from "./backup-secret.ts";

const LOADER_ERRORS: ReadonlySet<string> = new Set(["KeyspaceError", "ReplicaError"]);

/** Converts a `BackupError` to a `CliError` and returns other errors unchanged. */
function toCliError(error: unknown): unknown {
  if (!(error instanceof BackupError)) return error;
  const { code, message } = error;
  const how = `supply the passphrase or key with --key-file or in ${KEY_VARIABLE}`;
  const text = code === "KEY_NEEDED" || code === "WRONG_KEY" ? `${message}; ${how}` : message;
  return new CliError("refused", text, { cause: error });
}

/** Runs `work`, and converts a `BackupError` or an error of the snapshot loader to a `CliError`. */
export async function withCliErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Error) || !LOADER_ERRORS.has(error.name)) throw toCliError(error);
    throw new CliError("damaged", `the state cannot be loaded: ${error.message}`, { cause: error });
  }
}

/** Describes an error of the data directory or its keys in the same way as `ferrite start`. */
export function toStartupError(error: unknown, config: NodeConfig): Error {
  const reported = toCliError(error);
  if (reported instanceof CliError) return reported;
  return new CliError("dataDirectory", describeStartFailure(reported, config), { cause: error });
}

type Logger = ReturnType<typeof createLogger>;

/** A logger for node components that run without a node. It prints their warnings as plain lines. */
export function offlineLogger(world: World, { nodeName }: NodeConfig): Logger {
  const write = (line: string): void => {
    const { msg } = JSON.parse(line) as { readonly msg?: string };
    if (msg !== undefined) world.complain(`ferrite: ${msg}`);
  };
  return createLogger({ level: "warn", nodeName, destination: { write } });
}
