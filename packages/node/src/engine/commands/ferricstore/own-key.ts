/** Helpers for the FerricStore commands, which all take one key as their first argument. */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { parseSmallInteger } from "../arguments/integer.ts";

/** Returns argument `index` if it is a positive integer, otherwise null. */
export function positiveArgument({ argv }: KeyContext, index: number): number | null {
  const value = parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value > 0 ? value : null;
}

/** Whether the string `ref` equals argument `index`. */
export function isArgument({ argv, keyspace }: KeyContext, ref: EntryRef, index: number): boolean {
  const from = argv.starts[index];
  const length = argv.ends[index] - from;
  if (keyspace.valueLength(ref) !== length) return false;
  const value = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  for (let at = 0; at < length; at++) {
    if (value[start + at] !== argv.buffer[from + at]) return false;
  }
  return true;
}
