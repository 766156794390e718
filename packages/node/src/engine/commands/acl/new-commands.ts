/**
 * Rejects ACL rules that name a command, category or database that some member does not support yet. Each member parses
 * the rules itself, so older members would reject a change that the others accept, and their users would diverge.
 */
import type { CommandCatalogue } from "@ferrite/acl";
import { FIRST_SHARD, type Shard } from "../../shards/slot-map.ts";
import type { UsersProposal } from "../views/access-state.ts";
import { LEVEL_0_2, LEVEL_0_3 } from "../../feature-level.ts";

/** Matches the command name after `+` or `-` at the start of a rule, including a rule inside a selector. */
const NAMED = /(?:^|[\s(])[+-]([a-z][^\s)]*)/gi;

const NEW_CATEGORIES: readonly (readonly [pattern: RegExp, level: number])[] = [
  [/(?:^|[\s(])[+-](@json|@search)/i, LEVEL_0_2],
  [/(?:^|[\s(])[+-](@bloom|@cuckoo|@cms|@topk|@tdigest)/i, LEVEL_0_3],
];

const DATABASE_RULE = /(?:^|[\s(])(?:db=|alldbs|resetdbs)/i;

/** Every shard copies the users and parses their rules, so the lowest level of this group and of all joined shards counts. */
export function levelForRules(
  ownLevel: number,
  shards: readonly Pick<Shard, "id" | "clusterId" | "level">[],
): number {
  // The map has no level for the first shard, but has one for another shard only if the first has passed `LEVEL_0_2`.
  const joined = shards.filter(({ id, clusterId }) => id !== FIRST_SHARD && clusterId !== null);
  return Math.min(ownLevel, ...joined.map(({ level }) => level ?? LEVEL_0_2));
}

/** Returns the error for a proposal that needs a feature level above the cluster's `level`, or null. */
export function newCommandRefusal(
  proposal: UsersProposal,
  catalogue: Pick<CommandCatalogue, "find">,
  level: () => number,
): string | null {
  for (const text of textsOf(proposal).map(unquoted)) {
    if (DATABASE_RULE.test(text) && level() < LEVEL_0_2) {
      return (
        "REFUSED ACL rules cannot name databases until all members run a version that supports " +
        `them: the cluster is at feature level ${level()}, it needs ${LEVEL_0_2}`
      );
    }
    for (const [pattern, needed] of NEW_CATEGORIES) {
      const category = pattern.exec(text)?.[1];
      if (category === undefined || level() >= needed) continue;
      return (
        `REFUSED ACL rules cannot name ${category.toLowerCase()} until all members run a version ` +
        `that supports it: the cluster is at feature level ${level()}, it needs ${needed}`
      );
    }
    for (const [, name = ""] of text.matchAll(NAMED)) {
      const [first = ""] = name.split("|");
      const needed = (catalogue.find(name) ?? catalogue.find(first))?.needsLevel ?? 0;
      if (needed > 0 && needed > level()) {
        return (
          `REFUSED ACL rules cannot name ${first.toUpperCase()} until all members run a version ` +
          `that supports it: the cluster is at feature level ${level()}, it needs ${needed}`
        );
      }
    }
  }
  return null;
}

/** Selectors and the ACL file can spell any part of a rule with quotes and escapes. */
function unquoted(text: string): string {
  return text.replaceAll(/\\x([\da-f]{2})|["'\\]/gi, (_match, hex: string | undefined) =>
    hex === undefined ? "" : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

function textsOf(proposal: UsersProposal): readonly string[] {
  if (proposal.kind === "set") return proposal.rules;
  return proposal.kind === "replace" ? proposal.lines : [];
}
