/** Lists of keys, as KEYS and SCAN answer them. */
import type { Glob } from "@ferrite/acl";
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { matchesWithEffort } from "../effort.ts";

/** Does the key of `ref` match? */
export function entryMatches({ keyspace, budget }: KeyContext, ref: EntryRef, glob: Glob): boolean {
  const start = keyspace.keyStart(ref);
  return matchesWithEffort(
    budget,
    glob,
    keyspace.keyBuffer(ref),
    start,
    start + keyspace.keyLength(ref),
  );
}

/** An array of the keys of `refs`. */
export function replyKeys(context: KeyContext, refs: readonly EntryRef[]): void {
  context.reply.array(refs.length);
  for (const ref of refs) replyKey(context, ref);
}

/** The key of `ref`. */
export function replyKey(context: KeyContext, ref: EntryRef): void {
  const { keyspace } = context;
  const start = keyspace.keyStart(ref);
  context.reply.bulkRange(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
}

/** Whether the key belongs to another shard, and is only here because its slot is being moved. */
export function isHidden({ keyspace, slots }: KeyContext, ref: EntryRef): boolean {
  if (slots?.hasHiddenKeys !== true) return false;
  const start = keyspace.keyStart(ref);
  return slots.hides(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
}
