import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import { versionMarkFor } from "../../../engine/replay/older-redis.ts";
import { renamesMark } from "../../../engine/state-machine/command-record.ts";
import type { ClientStream } from "../client/client-stream.ts";

export function versionMark({ host }: ClientStream, { group }: RunnableCommand): number {
  return versionMarkFor(host.replica.membership.featureLevel(), group);
}

/** The mark that gives a logged script this node's `rename-command` settings, or null if it needs none. */
export function loggedRenames({ host }: ClientStream): Buffer | null {
  const { renames } = host.table;
  if (renames === "" || host.replica.membership.featureLevel() < LEVEL_0_4) return null;
  return renamesMark(renames);
}
