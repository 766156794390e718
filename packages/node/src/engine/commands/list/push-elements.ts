/** What LPUSH, RPUSH, LPUSHX and RPUSHX do. */
import { ValueType, type ListSide } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { pushEvent } from "./side.ts";

/** Adds the elements from argument 2 on, one after the other, at an end. Unless `mayMake`, only to a list that is there. */
export function pushElements(context: WriteContext, side: ListSide, mayMake: boolean): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { lists } = keyspace;
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 && !mayMake) {
    reply.integer(0);
    return;
  }
  const { buffer, starts, ends } = argv;
  if (ref === 0) lists.writer.beginNew({ buffer, start: starts[1], end: ends[1] }, side, nowMs);
  else lists.writer.begin(ref, side);
  for (let index = 2; index < argv.count; index++) {
    lists.writer.bulkRange(buffer, starts[index], ends[index]);
  }
  const list = lists.writer.end();
  context.changed(1, KeyEvent.List, pushEvent(side));
  reply.integer(lists.length(list));
}
