/** Tells tools outside the server what a request is and which keys it names. */
import { Argv } from "../../engine/resp/argv.ts";
import { createCommandTable } from "./all-commands.ts";
import type { CommandGroup } from "../../engine/commands/command.ts";
import { extractKeys } from "../../engine/commands/registry/key-extraction.ts";
import { contentHash } from "../../engine/commands/stream/xadd.ts";

export interface RequestFacts {
  readonly group: CommandGroup;
  readonly isWrite: boolean;
  /** Whether the request reads keys that it does not name, as SORT with a pattern does. */
  readonly hasUnnamedKeys: boolean;
  readonly keys: readonly { readonly index: number; readonly isWritten: boolean }[];
}

const table = createCommandTable();
const argv = new Argv();

function argvOf(words: readonly Buffer[]): Argv {
  argv.reset(Buffer.concat(words));
  let start = 0;
  for (const { length } of words) argv.push(start, (start += length));
  return argv;
}

/** The idempotent ID that XADD IDMPAUTO derives from these names and values. */
export function automaticIdOf(fields: readonly Buffer[]): Buffer {
  return contentHash(argvOf(fields), 0);
}

/** Returns null if Ferrite has no such command, or if the number of words is wrong. */
export function factsOfRequest(words: readonly Buffer[]): RequestFacts | null {
  const command = table.lookup(argvOf(words));
  if (command === null) return null;
  return {
    group: command.group,
    isWrite: command.kind === "write",
    hasUnnamedKeys: (command.unnamedKeysOf?.(argv) ?? null) !== null,
    keys: (extractKeys(command, argv) ?? []).map(({ index, flags }) => ({
      index,
      isWritten: !flags.includes("RO"),
    })),
  };
}
