/** Key lookup for the hash commands. */
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";

const key = new ArgumentRange();

/** Opens the hash at argument 1, or an empty one for a missing key. Returns false after a WRONGTYPE reply. */
export function openHashToRead(context: KeyContext): boolean {
  const ref = findOfTypeToRead(context, 1, ValueType.Hash);
  if (ref === OTHER_TYPE) return false;
  context.keyspace.hashes.open(ref, context.nowMs);
  return true;
}

/** `openHashToRead` for writes. If the key is missing, the first `put` creates it. */
export function openHashToWrite(context: WriteContext): boolean {
  const ref = findOfType(context, 1, ValueType.Hash);
  if (ref === OTHER_TYPE) return false;
  const { hashes } = context.keyspace;
  const expired = hashes.edit(key.set(context.argv, 1), ref, context.nowMs);
  if (expired > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hexpired", hashes.isMissing);
  return true;
}

/** Replies with the value of the field at argument `index`, or null. */
export function replyValueOf({ argv, keyspace, reply }: KeyContext, index: number): void {
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[index], argv.ends[index])) {
    reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  } else reply.nullBulk();
}
