/** Looks through every node for what was acknowledged, and removes what the drill has written. */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { refused } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { readFields, text } from "../connection/reply-fields.ts";
import type { World } from "../world.ts";
import { valueOf } from "./drill-client.ts";

const KEYS_AT_ONCE = 500;

/** The keys that do not have what was acknowledged, seen through this node by reads that are never stale. */
export async function lostKeys(
  world: World,
  flags: ConnectionFlags,
  keys: readonly string[],
): Promise<readonly string[]> {
  const lost: string[] = [];
  await withSession(world, flags, async (session) => {
    await session.askOne("FERRITE.CONSISTENCY", "linearizable");
    for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
      const some = keys.slice(at, at + KEYS_AT_ONCE);
      const values = (await session.askOne("MGET", ...some)) as readonly RespValue[];
      lost.push(...some.filter((key, index) => values[index] !== valueOf(key)));
    }
  });
  return lost;
}

/** What the nodes say of their data: `equal` is what it should be. */
export async function compareStates(world: World, flags: ConnectionFlags): Promise<string> {
  return await withSession(world, flags, async (session) => {
    const [reply = null] = await session.ask([["FERRITE.STATE", "CHECK"]]);
    if (reply instanceof RespError) throw refused(reply);
    const fields = readFields(reply);
    return (fields === null ? null : text(fields, "outcome")) ?? "unknown";
  });
}

export async function removeKeys(
  world: World,
  flags: ConnectionFlags,
  keys: readonly string[],
): Promise<void> {
  await withSession(world, flags, async (session) => {
    for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
      await session.askOne("UNLINK", ...keys.slice(at, at + KEYS_AT_ONCE));
    }
  });
}
