/** Watches the slot map until a change is complete, through whichever node responds. */
import { setTimeout as pause } from "node:timers/promises";
import type { NodeSession } from "../connection/node-session.ts";
import { openSession } from "../connection/operator-login.ts";
import { shardsOf, readShardList, type ShardList } from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import { readStatus } from "../status/members.ts";
import type { World } from "../world.ts";
import type { WaitFlags } from "../connection/connection-options.ts";

/** The map as of a change that was just accepted, and the node that has it. */
export interface Accepted {
  readonly list: ShardList;
  readonly nodeId: string;
}

const POLL_MS = 250;
/** A node whose map does not change for this long may be partitioned, so the next node is asked. */
const UNCHANGED_MS_MAX = 10_000;
/** The command fails when no node has responded for this long. */
export const SILENCE_MS_MAX = 60_000;

/** Call this on the session that made the change. @throws CliError */
export async function readAccepted(session: NodeSession): Promise<Accepted> {
  const list = await readShardList(session);
  if (list === null) throw new CliError("refused", "this cluster is not sharded");
  return { list, nodeId: (await readStatus(session)).nodeId };
}

/**
 * Resolves with the first map for which `isOver` holds. It never sees a map older than one that it has seen.
 * @param watch.what names the change in an error
 * @throws CliError "unreachable" when the time is up or no node responds
 */
export async function watchMap(
  world: World,
  flags: WaitFlags,
  watch: Accepted & { readonly what: string; readonly isOver: (list: ShardList) => boolean },
): Promise<ShardList> {
  let { list } = watch;
  const targets = shardsOf(list, watch.nodeId, flags).flatMap(({ nodes }) => nodes);
  const endMs = Date.now() + flags.waitTimeout * 1000;
  let session: NodeSession | null = null;
  let attempts = 0;
  let failures = 0;
  let heardMs = Date.now();
  let changedMs = heardMs;
  try {
    while (!watch.isOver(list)) {
      if (Date.now() > endMs) {
        throw new CliError(
          "unreachable",
          `${watch.what} is not complete after ${flags.waitTimeout} s and continues: ` +
            "`ferrite shard list` shows its progress",
        );
      }
      await pause(POLL_MS);
      try {
        // Every second attempt uses the given address, which may be the only one that is reachable from here.
        const target = attempts % 2 === 0 ? flags : targets[(attempts >> 1) % targets.length].flags;
        session ??= await openSession(world, target);
        const seen = await readShardList(session);
        heardMs = Date.now();
        failures = 0;
        if (seen?.lineage === list.lineage && seen.revision > list.revision) {
          list = seen;
          changedMs = heardMs;
        }
        if (heardMs - changedMs < UNCHANGED_MS_MAX) continue;
      } catch (error) {
        // A refusal is retried too, because the node may be restarting or its shard may have just been removed.
        if (!(error instanceof CliError)) throw error;
        if (++failures >= 2 * targets.length && Date.now() - heardMs > SILENCE_MS_MAX) throw error;
      }
      session?.close();
      session = null;
      attempts++;
      changedMs = Date.now();
    }
    return list;
  } finally {
    session?.close();
  }
}
