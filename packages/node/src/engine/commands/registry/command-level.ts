/**
 * The feature levels (cluster-wide versions, see engine/feature-level.ts) from which scripts and ACL rules know a
 * command. Requests from clients are checked against `needsLevel` itself.
 */
import { APPLICATIONS_LEVEL, BASE_LEVEL } from "../../feature-level.ts";
import type { CommandFacts, CommandGroup } from "../command.ts";

/** The lowest level at which a script finds the command. Every member that runs scripts knows the commands that are older than scripts. */
export function levelInScripts({ needsLevel }: CommandFacts): number {
  return needsLevel < APPLICATIONS_LEVEL ? BASE_LEVEL : needsLevel;
}

/**
 * Releases up to this level accepted the names of all Redis 7 commands in ACL rules, even of those that they did not
 * implement yet.
 */
const FORESEEN_LEVEL_MAX = 9;
const BEYOND_REDIS_7: ReadonlySet<CommandGroup> = new Set([
  "probabilistic",
  "vector-set",
  "ferrite",
]);

/** Earlier releases accept rules that name these, although they cannot run them. */
const ALWAYS_NAMED: ReadonlySet<string> = new Set(["replconf", "sync"]);

/** The lowest level at which an ACL rule may name the command. */
export function levelInRules({ name, needsLevel, group }: CommandFacts): number {
  if (ALWAYS_NAMED.has(name)) return BASE_LEVEL;
  return needsLevel > FORESEEN_LEVEL_MAX || BEYOND_REDIS_7.has(group) ? needsLevel : BASE_LEVEL;
}
