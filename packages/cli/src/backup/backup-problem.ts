/** What a backup, or the disk of a node, was refused for, as one clear message. */
import { BackupError } from "@ferrite/node/backup";
import type { NodeConfig } from "@ferrite/node/config";
import { createLogger } from "@ferrite/node/logging";
import { CliError } from "../errors.ts";
import { describeStartFailure } from "../start/start-failure.ts";
import type { World } from "../world.ts";
import { KEY_VARIABLE } from "./backup-secret.ts";

/** Others stay what they are. */
function inOurWords(error: unknown): unknown {
  if (!(error instanceof BackupError)) return error;
  const { code, message } = error;
  const how = `supply the passphrase or key with --key-file or in ${KEY_VARIABLE}`;
  const text = code === "KEY_NEEDED" || code === "WRONG_KEY" ? `${message}; ${how}` : message;
  return new CliError("refused", text, { cause: error });
}

/** Opens one, and reads its key if it needs one. */
export async function telling<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw inOurWords(error);
  }
}

/** As a start would tell it: the same disk, the same keys. */
export function asAtStart(error: unknown, config: NodeConfig): Error {
  const told = inOurWords(error);
  if (told instanceof CliError) return told;
  return new CliError("dataDirectory", describeStartFailure(told, config), { cause: error });
}

type Logger = ReturnType<typeof createLogger>;

/** What the parts of a node have to say while none runs: warnings, as lines for the person at the terminal. */
export function offlineLogger(world: World, { nodeName }: NodeConfig): Logger {
  const write = (line: string): void => {
    const { msg } = JSON.parse(line) as { readonly msg?: string };
    if (msg !== undefined) world.complain(`ferrite: ${msg}`);
  };
  return createLogger({ level: "warn", nodeName, destination: { write } });
}
