import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";

/**
 * Finds or makes the consumer that argument `index` names, in the group that is open, of the stream of argument `key`. A stream is
 * as it was, whatever happens to its groups: so does Redis see it.
 */
export function seeConsumer(context: WriteContext, key: number, index: number): void {
  const { argv, keyspace, nowMs } = context;
  const isNew = keyspace.streams.group.see(new ArgumentRange().set(argv, index), nowMs);
  if (isNew) context.happened(key, KeyEvent.Stream, "xgroup-createconsumer");
}
