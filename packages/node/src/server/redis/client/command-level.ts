/**
 * From which feature level of the cluster on a command may run (engine/feature-level.ts). A command on keys that older members
 * lack must not reach their logs, and what it reads they could not hold: it waits until all members know it.
 *
 * A command that came later than collections says which level it needs.
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { COLLECTIONS_LEVEL, FEATURE_LEVEL_MIN } from "../../../engine/feature-level.ts";

/** On keys, in the first version. */
const FIRST_COMMANDS: ReadonlySet<string> = new Set(
  `append copy dbsize decr decrby del exists expire expireat expiretime flushall flushdb get getdel getex getrange
   getset incr incrby incrbyfloat keys lcs memory|usage mget mset msetnx object|encoding object|freq object|help
   object|idletime object|refcount persist pexpire pexpireat pexpiretime psetex pttl randomkey rename renamenx scan
   set setex setnx setrange strlen substr touch ttl type unlink`.split(/\s+/),
);

export function levelOfCommand({ kind, name, needsLevel }: RunnableCommand): number {
  if (needsLevel !== undefined) return needsLevel;
  return kind === "edge" || FIRST_COMMANDS.has(name) ? FEATURE_LEVEL_MIN : COLLECTIONS_LEVEL;
}
