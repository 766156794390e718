import { ValueType, type EntryRef } from "@ferrite/storage";
import type { WriteContext } from "../../command.ts";
import { KeyEvent } from "../../key-event.ts";
import { SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import { findOfType, OTHER_TYPE } from "../../lookup.ts";
import { reportElementRemoval } from "../../removal-events.ts";
import { replyMembers, type MemberForm } from "../member-reply.ts";

export type PoppedEnd = "lowest" | "highest";
type PoppedForm = Exclude<MemberForm, "alone">;

/** ZPOPMIN and ZPOPMAX. With a count, the RESP3 reply is an array of pairs. */
export function popFromKey(context: WriteContext, end: PoppedEnd): void {
  const { argv, reply } = context;
  if (argv.count > 3) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const hasCount = argv.count === 3;
  const count = hasCount ? parseInteger(argv.buffer, argv.starts[2], argv.ends[2]) : 1;
  if (count === null || count < 0) {
    reply.error("ERR value is out of range, must be positive");
    return;
  }
  const ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 || count === 0) {
    reply.array(0);
    return;
  }
  const form = hasCount && reply.protocol === 3 ? "pairs" : "flat";
  popMembers(context, 1, ref, { end, count: Number(count), form });
}

/** Removes up to `count` members of the sorted set at key argument `index`, and replies with them. */
export function popMembers(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  options: { readonly end: PoppedEnd; readonly count: number; readonly form: PoppedForm },
): void {
  const { keyspace, reply } = context;
  const { sortedSets } = keyspace;
  const length = sortedSets.length(ref);
  const count = Math.min(options.count, length);
  const isReverse = options.end === "highest";
  const from = isReverse ? length - count : 0;
  const { form } = options;
  if (count === 1 && length > 1) {
    if (form === "pairs") reply.array(1);
    if (form !== "bare") reply.array(2);
    reply.double(sortedSets.takeAt(ref, from, reply));
  } else {
    const walk = sortedSets.walk(ref, isReverse ? length - 1 : 0, count, isReverse);
    replyMembers(reply, { walk, count }, form);
    sortedSets.removeRange(ref, { from, to: from + count });
  }
  const event = isReverse ? "zpopmax" : "zpopmin";
  reportElementRemoval(context, index, KeyEvent.SortedSet, event, count === length);
}
