import { KeyAccess } from "@ferrite/acl";
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { DEFINITION_BYTES_MAX } from "../../engine/search/definition-parser.ts";
import { SearchError, unsupported } from "../../engine/search/errors.ts";
import { word } from "../../engine/commands/builders.ts";
import type { WriteCommand, WriteContext } from "../../engine/commands/command.ts";
import {
  argumentsFrom,
  definitionCost,
  FIELDS_ARGUMENT,
  INDEX_ARGUMENT,
  namedIndex,
  refusing,
  requireAccess,
  requireUpgraded,
  SEARCH_FACTS,
} from "./search-command.ts";

/** FT.ALTER index SCHEMA ADD field ... */
export const ftAlter: WriteCommand = {
  ...SEARCH_FACTS,
  needsLevel: LEVEL_0_3,
  kind: "write",
  name: "ft.alter",
  summary: "Adds fields to a search index",
  differs: "searches wait until the index has been built again, and `SKIPINITIALSCAN` is refused",
  complexity: "O(N) where N is the length of the definition; each node then builds the index",
  arity: -5,
  flags: ["write", "denyoom", "noscript"],
  categories: ["write", "slow", "search"],
  arguments: [INDEX_ARGUMENT, word("SCHEMA"), word("ADD"), FIELDS_ARGUMENT],
  cost: (estimate) => {
    definitionCost(estimate);
    // The whole definition is hashed again.
    estimate.work(DEFINITION_BYTES_MAX * 20);
    estimate.temporary(DEFINITION_BYTES_MAX * 12);
  },
  run: refusing(runAlter),
};

function runAlter(context: WriteContext): void {
  const { argv, reply, searchIndexes } = context;
  requireUpgraded(context);
  const index = namedIndex(context);
  requireAccess(context, index, KeyAccess.Read);
  if (argv.isWord(2, "SKIPINITIALSCAN")) throw unsupported("FT.ALTER SKIPINITIALSCAN");
  if (!argv.isWord(2, "SCHEMA")) throw new SearchError("ALTER must be followed by SCHEMA");
  if (!argv.isWord(3, "ADD")) throw new SearchError("Unknown action passed to ALTER SCHEMA");
  searchIndexes.addFields(index.name, argumentsFrom(argv, 4));
  reply.ok();
}
