/** A RESP2 subscriber cannot distinguish replies from messages, so it may run only a few commands. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";

const FOR_SUBSCRIBERS: ReadonlySet<string> = new Set([
  "ping",
  "subscribe",
  "unsubscribe",
  "psubscribe",
  "punsubscribe",
  "ssubscribe",
  "sunsubscribe",
  "quit",
  "reset",
]);

export function isForSubscribers({ name }: RunnableCommand): boolean {
  return FOR_SUBSCRIBERS.has(name);
}

/** Redis' error for all other commands. */
export function subscriberText({ name }: RunnableCommand): string {
  return (
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in ` +
    "this context"
  );
}
