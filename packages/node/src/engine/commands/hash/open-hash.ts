/** How hash commands get at the hash they are about. */
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { tellRemoval } from "../removal-events.ts";

const key = new ArgumentRange();

/** Opens the hash whose key is argument 1, one without fields when there is none; false after a WRONGTYPE answer. */
export function openHashToRead(context: KeyContext): boolean {
  const ref = findOfTypeToRead(context, 1, ValueType.Hash);
  if (ref === OTHER_TYPE) return false;
  context.keyspace.hashes.open(ref, context.nowMs);
  return true;
}

/** `openHashToRead` for a write: the first field that is put makes the key when there is none. */
export function openHashToWrite(context: WriteContext): boolean {
  const ref = findOfType(context, 1, ValueType.Hash);
  if (ref === OTHER_TYPE) return false;
  const { hashes } = context.keyspace;
  const expired = hashes.edit(key.set(context.argv, 1), ref, context.nowMs);
  if (expired > 0) tellRemoval(context, 1, KeyEvent.Hash, "hexpired", hashes.isMissing);
  return true;
}

/** Answers with the value of the field that argument `index` names, or null. */
export function replyValueOf({ argv, keyspace, reply }: KeyContext, index: number): void {
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[index], argv.ends[index])) {
    reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  } else reply.nullBulk();
}
