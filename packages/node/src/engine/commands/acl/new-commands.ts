/**
 * Rejects ACL rules that name a command, category or database that some member does not support yet. Each member parses
 * the rules itself, so older members would reject a change that the others accept, and their users would diverge.
 */
import type { CommandCatalogue } from "@ferrite/acl";
import type { UsersProposal } from "../views/access-state.ts";
import { DOCUMENTS_LEVEL, REDIS_8_LEVEL } from "../../feature-level.ts";

/** Matches the command name after `+` or `-` at the start of a rule, including a rule inside a selector. */
const NAMED = /(?:^|[\s(])[+-]([a-z][^\s)]*)/gi;

const DOCUMENTS_CATEGORY = /(?:^|[\s("'])[+-](@json|@search)/i;

const DATABASE_RULE = /(?:^|[\s("'])(?:db=|alldbs|resetdbs)/i;

/** Returns the error for a proposal that needs a feature level above the cluster's `level`, or null. */
export function newCommandRefusal(
  proposal: UsersProposal,
  catalogue: Pick<CommandCatalogue, "find">,
  level: () => number,
): string | null {
  for (const text of textsOf(proposal)) {
    if (DATABASE_RULE.test(text) && level() < REDIS_8_LEVEL) {
      return (
        "REFUSED ACL rules cannot name databases until all members run a version that supports " +
        `them: the cluster is at feature level ${level()}, it needs ${REDIS_8_LEVEL}`
      );
    }
    const category = DOCUMENTS_CATEGORY.exec(text)?.[1];
    if (category !== undefined && level() < DOCUMENTS_LEVEL) {
      return (
        `REFUSED ACL rules cannot name ${category.toLowerCase()} until all members run a version ` +
        `that supports it: the cluster is at feature level ${level()}, it needs ${DOCUMENTS_LEVEL}`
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

function textsOf(proposal: UsersProposal): readonly string[] {
  if (proposal.kind === "set") return proposal.rules;
  return proposal.kind === "replace" ? proposal.lines : [];
}
