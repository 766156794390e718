import { KeyAccess } from "@ferrite/acl";
import { DEFINITION_BYTES_MAX } from "../../search/definition-parser.ts";
import { SearchError } from "../../search/errors.ts";
import { arg, block, multiple, oneOf, optional, word } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import {
  argumentBytes,
  argumentsFrom,
  INDEX_ARGUMENT,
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
    "only `TAG`, `TEXT`, `NUMERIC` and `VECTOR` fields exist; see [search](../using/search.md) for the options",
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
    optional(arg("default_score", "double", "SCORE")),
    {
      ...optional(
        block("stopwords", arg("count", "integer"), optional(multiple(arg("stopword", "string")))),
      ),
      token: "STOPWORDS",
    },
    word("SCHEMA"),
    multiple(
      block(
        "field",
        arg("identifier", "string"),
        optional(arg("alias", "string", "AS")),
        arg("type", "string"),
        optional(multiple(arg("option", "string"))),
      ),
    ),
  ],
  cost: (estimate) => {
    const bytes = argumentBytes(estimate.argv);
    const parsedBytes = Math.min(bytes, DEFINITION_BYTES_MAX);
    estimate.work(30_000 + estimate.argv.count * 300 + parsedBytes * 200);
    estimate.temporary(bytes + estimate.argv.count * 32 + parsedBytes * 64);
  },
  run: refusing(runCreate),
};

function runCreate(context: WriteContext): void {
  const { argv, keyspace, reply, searchIndexes } = context;
  if (keyspace.database !== 0) throw new SearchError("ERR Cannot create index on db != 0");
  searchIndexes.create(argumentsFrom(argv, 1), (index) =>
    requireAccess(context, index, KeyAccess.Read),
  );
  reply.ok();
}
