import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";

/**
 * Finds or creates the consumer of argument `index` in the open group, and updates its times. `key` is the stream's
 * argument. As in Redis, a change to a group does not count as a change of the key.
 */
export function touchConsumer(
  context: WriteContext,
  key: number,
  index: number,
  isActive = true,
): void {
  const { argv, keyspace, nowMs } = context;
  const countsAsActive = isActive || context.olderRedis?.lacksActiveTime === true;
  const isNew = keyspace.streams.group.see(
    new ArgumentRange().set(argv, index),
    nowMs,
    countsAsActive,
  );
  if (isNew) context.happened(key, KeyEvent.Stream, "xgroup-createconsumer");
}

/** An attempt to read or claim creates the consumer and resets its idle time. Returns whether the group has changed. */
export function noteAttempt(context: WriteContext, key: number, index: number): boolean {
  if (context.olderRedis?.lacksActiveTime) return false;
  touchConsumer(context, key, index, false);
  return true;
}
