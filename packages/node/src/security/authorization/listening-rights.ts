/** Rechecks a listening client after its user's rules change. Such a client sends no further command that could be denied. */
import type { User } from "@ferrite/acl";
import type { ClientSubscriptions, ClientView } from "../client/client-view.ts";

/** Returns the commands through which the client is still receiving the activity of other clients. */
export function standingCommandsOf({
  subscriptions,
  tracking,
  isMonitor,
}: ClientView): readonly string[] {
  const names: string[] = [];
  if (isMonitor) names.push("monitor");
  if (tracking?.isBroadcast === true) names.push("client|tracking");
  if (subscriptions === null) return names;
  if (subscriptions.channel.size > 0) names.push("subscribe");
  if (subscriptions.pattern.size > 0) names.push("psubscribe");
  if (subscriptions.shard.size > 0) names.push("ssubscribe");
  return names;
}

export function mayKeepSubscriptions(user: User, subscriptions: ClientSubscriptions): boolean {
  const { channel, shard, pattern } = subscriptions;
  const isAllowed = (name: string, isPattern: boolean): boolean =>
    user.maySubscribe(Buffer.from(name, "latin1"), isPattern);
  return (
    [...channel, ...shard].every((name) => isAllowed(name, false)) &&
    [...pattern].every((name) => isAllowed(name, true))
  );
}
