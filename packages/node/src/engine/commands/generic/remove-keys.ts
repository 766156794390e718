/** What DEL and UNLINK do. Freeing is the same work for both here: an arena gives back a range, not an object tree. */
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";

/** Removes the keys from argument 1 on and answers how many were there. */
export function removeKeys(context: WriteContext): void {
  const { argv, keyspace, nowMs } = context;
  let removed = 0;
  for (let index = 1; index < argv.count; index++) {
    if (!keyspace.remove(argv.buffer, argv.starts[index], argv.ends[index], nowMs)) continue;
    removed++;
    context.changed(index, KeyEvent.Generic, "del");
  }
  context.reply.integer(removed);
}
