import type { CommandGroup, RunnableCommand } from "../../../engine/commands/command.ts";
import { LEVEL_0_2, LEVEL_0_4 } from "../../../engine/feature-level.ts";
import { REDIS_7_0 } from "../../../engine/resp/redis-versions.ts";
import { renamesMark } from "../../../engine/state-machine/command-record.ts";
import type { ClientStream } from "../client/client-stream.ts";

/** Only in these groups can the announced version change the effect of a write, and not just the form of its reply. */
function dependsOnVersion(group: CommandGroup): boolean {
  return group === "stream" || group === "scripting" || group === "transactions";
}

/** The Redis version that the log record of a write names. Members below feature level 10 could not read any but the default. */
export function loggedVersion(client: ClientStream, { group }: RunnableCommand): number {
  if (!dependsOnVersion(group)) return REDIS_7_0;
  return client.host.view.replica.membership.featureLevel() < LEVEL_0_2
    ? REDIS_7_0
    : client.redisVersion;
}

/** The mark that gives a logged script this node's `rename-command` settings, or null if it needs none. */
export function loggedRenames({ host }: ClientStream): Buffer | null {
  const { renames } = host.table;
  if (renames === "" || host.view.replica.membership.featureLevel() < LEVEL_0_4) return null;
  return renamesMark(renames);
}
