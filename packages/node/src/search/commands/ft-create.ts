import { KeyAccess } from "@ferrite/acl";
import { SearchError } from "../../engine/search/errors.ts";
import { arg, block, multiple, oneOf, optional, word } from "../../engine/commands/builders.ts";
import type { WriteCommand, WriteContext } from "../../engine/commands/command.ts";
import {
  argumentsFrom,
  definitionCost,
  FIELDS_ARGUMENT,
  INDEX_ARGUMENT,
  isLegacyCluster,
  refusing,
  requireAccess,
  SEARCH_FACTS,
} from "./search-command.ts";

/** FT.CREATE index [ON HASH | JSON] [PREFIX count prefix ...] [SCORE score] [STOPWORDS count word ...] SCHEMA field ... */
export const ftCreate: WriteCommand = {
  ...SEARCH_FACTS,
  kind: "write",
  name: "ft.create",
  summary: "Creates a search index over hashes or JSON documents",
  differs:
    "only `TAG`, `TEXT`, `NUMERIC`, `GEO` and `VECTOR` fields exist; see [search](../using/search.md) for the options",
  complexity: "O(N) where N is the length of the definition; each node then builds the index",
  arity: -5,
  flags: ["write", "denyoom", "noscript"],
  categories: ["write", "slow", "search"],
  arguments: [
    INDEX_ARGUMENT,
    { ...optional(oneOf("data_type", word("HASH"), word("JSON"))), token: "ON" },
    {
      ...optional(block("prefixes", arg("count", "integer"), multiple(arg("prefix", "string")))),
      token: "PREFIX",
    },
    optional(arg("default_language", "string", "LANGUAGE")),
    optional(arg("default_score", "double", "SCORE")),
    optional(arg("score_field", "string", "SCORE_FIELD")),
    {
      ...optional(
        block("stopwords", arg("count", "integer"), optional(multiple(arg("stopword", "string")))),
      ),
      token: "STOPWORDS",
    },
    word("SCHEMA"),
    FIELDS_ARGUMENT,
  ],
  cost: definitionCost,
  run: refusing(runCreate),
};

function runCreate(context: WriteContext): void {
  const { argv, keyspace, reply, searchIndexes } = context;
  if (keyspace.database !== 0) throw new SearchError("ERR Cannot create index on db != 0");
  searchIndexes.create(argumentsFrom(argv, 1), isLegacyCluster(context), (index) =>
    requireAccess(context, index, KeyAccess.Read),
  );
  reply.ok();
}
