/** The feature level (see engine/feature-level.ts) from which scripts and ACL rules know a command. */
import type { CommandFacts } from "../command.ts";

export function levelInScripts({ needsLevel = 0 }: CommandFacts): number {
  return needsLevel;
}

export function levelInRules({ needsLevel = 0 }: CommandFacts): number {
  return needsLevel;
}
