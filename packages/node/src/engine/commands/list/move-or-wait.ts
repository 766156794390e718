/** What BLMOVE and BRPOPLPUSH do. */
import { ValueType, type ListSide } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../waiting-line.ts";
import { moveElement } from "./move-element.ts";

/** Moves an element of the list in argument 1 to the one in argument 2, or waits for it until argument `timeoutAt`. */
export function moveOrWait(
  context: WriteContext,
  from: ListSide,
  to: ListSide,
  timeoutAt: number,
): void {
  const { argv, line, reply } = context;
  const timeout = secondsArgument(argv, timeoutAt);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return;
  if (source !== 0 && line?.isTaken(1, LIST_QUEUE) !== true) moveElement(context, from, to);
  else if (line === undefined) reply.nullBulk();
  else line.join({ first: 1, count: 1, queue: LIST_QUEUE });
}
