/** What LPOP and RPOP do. */
import { ValueType, type ListSide } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { tellRemoval } from "../removal-events.ts";
import { integerArgument } from "./ranks.ts";
import { popEvent } from "./side.ts";

/** Takes one element from an end, or as many as argument 2 says. */
export function popElements(context: WriteContext, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isCounted = argv.count > 2;
  if (argv.count > 3) {
    reply.error(wrongArityText({ name: side === "start" ? "lpop" : "rpop" }));
    return;
  }
  const count = isCounted ? integerArgument(argv, 2) : 1;
  if (!(count >= 0)) {
    reply.error("ERR value is out of range, must be positive");
    return;
  }
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    if (isCounted) reply.nullArray();
    else reply.nullBulk();
    return;
  }
  const { lists } = keyspace;
  const length = lists.length(ref);
  const taken = Math.min(count, length);
  if (isCounted) reply.array(taken);
  if (taken === 0) return;
  lists.take(ref, side, taken, reply);
  tellRemoval(context, 1, KeyEvent.List, popEvent(side), taken === length);
}
