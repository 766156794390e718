/** Key lookup for the hash commands. */
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { chargeDeadlines, type ElementKind } from "../element-expiry/element-kind.ts";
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

/** `openHashToRead` for writes. If the key is missing, the first `put` creates it. @throws OverBudget */
export function openHashToWrite(context: WriteContext, setsDeadlines = false): boolean {
  const ref = findOfType(context, 1, ValueType.Hash);
  if (ref === OTHER_TYPE) return false;
  const { hashes, deadlines } = context.keyspace;
  if (setsDeadlines || deadlines.areIn(ref))
    chargeDeadlines(context, 1, context.argv.count - 2, setsDeadlines);
  if (hashes.edit(key.set(context.argv, 1), ref, context.nowMs))
    reportElementRemoval(context, 1, KeyEvent.Hash, "hexpired", hashes.isMissing);
  return true;
}

export const HASH_FIELDS: ElementKind = {
  facts: { group: "hash", since: "7.4.0" },
  letter: "h",
  noun: "field",
  keyword: "FIELDS",
  events: KeyEvent.Hash,
  removalEvent: "hdel",
  openToRead: (context) => (openHashToRead(context) ? context.keyspace.hashes : null),
  openToWrite: (context) => (openHashToWrite(context, true) ? context.keyspace.hashes : null),
};

/** `noteElement` for the fields of the pairs in the arguments `[first, end)`. */
export function notePairs(
  { argv, changedElements }: WriteContext,
  first: number,
  end: number,
): void {
  if (!changedElements) return;
  for (let index = first; index < end; index += 2) changedElements.push(argv.latin1(index));
}

/** Replies with the value of the field at argument `index`, or null. */
export function replyValueOf({ argv, keyspace, reply }: KeyContext, index: number): void {
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[index], argv.ends[index])) {
    reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  } else reply.nullBulk();
}
