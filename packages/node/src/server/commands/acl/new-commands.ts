/**
 * Rejects ACL rules that name a command that some member does not support yet. Each member parses
 * the rules itself, so older members would reject a change that the others accept, and their users would diverge.
 */
import type { CommandCatalogue } from "@ferrite/acl";
import { FIRST_SHARD, type Shard } from "../../../engine/shards/slot-map.ts";
import type { UsersProposal } from "../../../engine/state-machine/internal-writes.ts";
import { RELEASED_LEVEL } from "../../../engine/feature-level.ts";

/** Matches the command name after `+` or `-` at the start of a rule, including a rule inside a selector. */
const NAMED = /(?:^|[\s(])[+-]([a-z][^\s)]*)/gi;

/** Every shard copies the users and parses their rules, so the lowest level of this group and of all joined shards counts. */
export function levelForRules(
  ownLevel: number,
  shards: readonly Pick<Shard, "id" | "clusterId" | "level">[],
): number {
  const joined = shards.filter(({ id, clusterId }) => id !== FIRST_SHARD && clusterId !== null);
  return Math.min(ownLevel, ...joined.map(({ level }) => level ?? RELEASED_LEVEL));
}

/** Returns the error for a proposal that needs a feature level above the cluster's `level`, or null. */
export function newCommandRefusal(
  proposal: UsersProposal,
  catalogue: Pick<CommandCatalogue, "find">,
  level: () => number,
): string | null {
  for (const text of textsOf(proposal).map(unquoted)) {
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
