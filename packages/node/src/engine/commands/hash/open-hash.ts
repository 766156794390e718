/** Key lookup for the hash commands. */
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { SEEK_NS } from "../costs.ts";
import { chargesNames } from "../../replay/level-rules.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";

/** The work of removing one field's deadline. The commands that set deadlines declare it in their cost. */
const DEADLINE_NS = 5 * SEEK_NS;
const NAME_BYTE_NS = 6;
const NAME_COPIES = 4;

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
  const { hashes } = context.keyspace;
  if (setsDeadlines || hashes.hasDeadlines(ref)) chargeDeadlines(context, setsDeadlines);
  const expired = hashes.edit(key.set(context.argv, 1), ref, context.nowMs);
  if (expired > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hexpired", hashes.isMissing);
  return true;
}

/** Any field may be the one that expires first, and the hash then gets another place in the index of deadlines, which holds its name. */
function chargeDeadlines({ argv, budget, featureLevel }: WriteContext, isDeclared: boolean): void {
  if (!chargesNames(featureLevel)) return;
  const nsEach = (isDeclared ? 0 : DEADLINE_NS) + argv.length(1) * NAME_BYTE_NS;
  budget?.require((argv.count - 2) * nsEach, argv.length(1) * NAME_COPIES);
}

/** Replies with the value of the field at argument `index`, or null. */
export function replyValueOf({ argv, keyspace, reply }: KeyContext, index: number): void {
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[index], argv.ends[index])) {
    reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  } else reply.nullBulk();
}
