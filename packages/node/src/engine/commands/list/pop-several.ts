/** What LMPOP and BLMPOP answer: the key, and what was taken from it. */
import type { EntryRef } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import type { MultiPopOptions } from "./multi-pop-options.ts";
import { popEvent } from "./side.ts";

/** Takes elements from the list that is argument `index`. */
export function popSeveral(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  options: MultiPopOptions,
): void {
  const { argv, keyspace, reply } = context;
  const length = keyspace.lists.length(ref);
  const count = Math.min(options.count, length);
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  reply.array(count);
  keyspace.lists.take(ref, options.side, count, reply);
  tellRemoval(context, index, KeyEvent.List, popEvent(options.side), count === length);
}
