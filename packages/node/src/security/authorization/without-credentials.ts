/**
 * Selects the commands that a node still serves while its ACL state is not current. The Redis flags decide: `loading` applies during
 * startup, and `stale` while the node is partitioned. PING has neither flag, so it shows whether a node is serving.
 * Admin commands and commands that reach subscribers on other nodes are excluded whatever their flags. Subscribing is safe because
 * nothing is delivered meanwhile (server/pubsub/subscriptions.ts). Tracking prefixes is safe because no key is disclosed
 * (server/tracking/tracking.ts).
 */
import type { CommandSpec } from "../../engine/commands/command.ts";

/** `refusal` is the error that all other commands receive. */
export function isServedWithoutCredentials(command: CommandSpec, refusal: string): boolean {
  // MULTI must be served: if it were refused, the commands after it would run outside the transaction.
  const isEdge = command.kind === "edge" || command.kind === "transaction";
  if (!isEdge || command.categories.includes("admin") || reachesSubscribers(command)) return false;
  return command.flags.includes(refusal.startsWith("LOADING ") ? "loading" : "stale");
}

/** Whether the command publishes to subscribers or reveals their subscriptions. */
export function reachesSubscribers({ name, categories }: CommandSpec): boolean {
  return categories.includes("pubsub") && !name.endsWith("subscribe");
}
