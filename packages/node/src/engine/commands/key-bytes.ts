import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "./command.ts";

/** Returns a key's memory usage. A script's writes may depend on it, so scripts get a size that is equal on all nodes. */
export function keyBytes(context: KeyContext, ref: EntryRef): number {
  const { keyspace, isInScript = false } = context;
  return keyspace.entryBytes(ref, isInScript);
}
