/**
 * What a node still answers when it can honour no credentials, because it can not know who may do what: Redis' flags say it.
 * `loading` has what is answered by a server that starts, `stale` what is answered by one that is cut off. PING has neither:
 * it tells whether a node serves. What an administrator may do and others may not has to wait, whatever its flags, and so has
 * what reaches the subscribers of other nodes. To subscribe is harmless: nothing is delivered meanwhile (server/pubsub/deliveries.ts). So is
 * to track prefixes: no key is named (server/tracking/tracking.ts).
 */
import type { CommandSpec } from "../../engine/commands/command.ts";

/** `refusal` is what everything else is answered. */
export function isServedWithoutCredentials(command: CommandSpec, refusal: string): boolean {
  // What follows a refused MULTI would run alone.
  const isEdge = command.kind === "edge" || command.kind === "transaction";
  if (!isEdge || command.categories.includes("admin") || reachesSubscribers(command)) return false;
  return command.flags.includes(refusal.startsWith("LOADING ") ? "loading" : "stale");
}

/** It sends them something, or tells what they listen to. */
export function reachesSubscribers({ name, categories }: CommandSpec): boolean {
  return categories.includes("pubsub") && !name.endsWith("subscribe");
}
