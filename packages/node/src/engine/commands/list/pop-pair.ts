/** What BLPOP and BRPOP do: key [key ...] timeout */
import { ValueType, type EntryRef, type ListSide } from "@ferrite/storage";
import type { WaitingWrite, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../waiting-line.ts";
import { popOrWait } from "../waiting-pops.ts";
import { popEvent } from "./side.ts";
import { waitsForElements } from "./waits-for-elements.ts";

export function popPairOrWait(context: WriteContext, side: ListSide): void {
  const { argv, reply } = context;
  const timeout = secondsArgument(argv, argv.count - 1);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const place = { first: 1, count: argv.count - 2, queue: LIST_QUEUE };
  popOrWait(context, ValueType.List, place, (_, index, ref) => popPair(context, index, ref, side));
}

export function waitsForPair(side: ListSide): WaitingWrite {
  return waitsForElements(
    (argv) => argv.count - 1,
    (context, index, ref) => popPair(context, index, ref, side),
    () => side,
  );
}

/** Answers with the key and one element. */
function popPair(context: WriteContext, index: number, ref: EntryRef, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isLast = keyspace.lists.length(ref) === 1;
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  keyspace.lists.take(ref, side, 1, reply);
  tellRemoval(context, index, KeyEvent.List, popEvent(side), isLast);
}
