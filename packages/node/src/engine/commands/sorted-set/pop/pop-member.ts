/** What BZPOPMIN and BZPOPMAX do: key [key ...] timeout */
import { ValueType, type EntryRef } from "@ferrite/storage";
import type { WaitingWrite, WriteContext } from "../../command.ts";
import { secondsArgument } from "../../timeout.ts";
import { SORTED_SET_QUEUE } from "../../waiting-line.ts";
import { popOrWait } from "../../waiting-pops.ts";
import { popMembers, type PoppedEnd } from "./pop-members.ts";
import { waitsForMembers } from "./waits-for-members.ts";

export function popMemberOrWait(context: WriteContext, end: PoppedEnd): void {
  const { argv, reply } = context;
  const timeout = secondsArgument(argv, argv.count - 1);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const place = { first: 1, count: argv.count - 2, queue: SORTED_SET_QUEUE };
  popOrWait(context, ValueType.SortedSet, place, (_, index, ref) =>
    popMember(context, index, ref, end),
  );
}

export function waitsForMember(end: PoppedEnd): WaitingWrite {
  return waitsForMembers(
    (argv) => argv.count - 1,
    (context, index, ref) => popMember(context, index, ref, end),
  );
}

/** Answers with key, member and score. */
function popMember(context: WriteContext, index: number, ref: EntryRef, end: PoppedEnd): void {
  const { argv, reply } = context;
  reply.array(3);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  popMembers(context, index, ref, { end, count: 1, form: "bare" });
}
