/** A client of RESP2 that has subscribed to something could not tell answers from messages: it may do next to nothing else. */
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

/** Redis' words for all others. */
export function subscriberText({ name }: RunnableCommand): string {
  return (
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in ` +
    "this context"
  );
}
