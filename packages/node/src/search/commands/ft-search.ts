import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { parseSearch, type ParsedSearch } from "../../engine/search/search-parser.ts";
import { arg, block, multiple, oneOf, optional, word } from "../../engine/commands/builders.ts";
import type { CommandArgument, KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import { ResultWriter } from "./result-writer.ts";
import {
  argumentsFrom,
  chargeQuery,
  documentsOf,
  INDEX_ARGUMENT,
  readableIndex,
  queryCost,
  refusing,
  requireUnsharded,
  resultOf,
  SEARCH_FACTS,
} from "./search-command.ts";
import { partOf, partRequest, writeMerged } from "./search-parts.ts";
import { scoredPart, summedStatistics } from "./shard-statistics.ts";

function counted(token: string, name: string): CommandArgument {
  return {
    ...optional(block(token.toLowerCase(), arg("count", "integer"), multiple(arg(name, "string")))),
    token,
  };
}

/** FT.SEARCH index query [NOCONTENT] [RETURN count field ...] [SORTBY field [ASC | DESC]] [LIMIT offset count] [PARAMS count ...] */
export const ftSearch: ReadCommand = {
  ...SEARCH_FACTS,
  kind: "read",
  name: "ft.search",
  summary: "Finds the documents of a search index that match a query",
  differs: "there is no highlighting; see [search](../using/search.md)",
  complexity: "O(N) where N is the number of matches, or of vectors that are compared",
  arity: -3,
  flags: ["readonly", "noscript"],
  categories: ["read", "slow", "search"],
  arguments: [
    INDEX_ARGUMENT,
    arg("query", "string"),
    optional(word("NOCONTENT")),
    optional(word("VERBATIM")),
    optional(word("NOSTOPWORDS")),
    optional(word("WITHSCORES")),
    optional(word("WITHSORTKEYS")),
    counted("INKEYS", "key"),
    counted("INFIELDS", "field"),
    optional(arg("slop", "integer", "SLOP")),
    optional(word("INORDER")),
    optional(arg("language", "string", "LANGUAGE")),
    optional(arg("scorer", "string", "SCORER")),
    counted("RETURN", "field"),
    {
      ...optional(
        block(
          "sortby",
          arg("field", "string"),
          optional(oneOf("order", word("ASC"), word("DESC"))),
        ),
      ),
      token: "SORTBY",
    },
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
    counted("PARAMS", "name_or_value"),
    optional(arg("dialect", "integer", "DIALECT")),
  ],
  cost: queryCost,
  run: refusing(runSearch),
  searches: true,
  acrossShards: { part: refusing(searchPart), merge: refusing(mergeParts) },
};

function runSearch(context: KeyContext): void {
  requireUnsharded(context);
  const { index, search } = parsed(context);
  // An invalid path in RETURN is an error even if nothing matches.
  const writer = new ResultWriter(context, index, search);
  const result = resultOf(documentsOf(context).search(context, index, search.request));
  if (result !== undefined) writer.write(result);
}

function searchPart(context: KeyContext, given?: unknown): unknown {
  const { index, search } = parsed(context);
  const writer = new ResultWriter(context, index, search);
  return scoredPart(context, index, partRequest(search.request), given, (request) => {
    const result = resultOf(documentsOf(context).search(context, index, request));
    writer.awaitValues(result?.hits ?? []);
    return result && partOf(context, search.request, result, writer);
  });
}

function mergeParts(context: KeyContext, parts: readonly unknown[]): unknown {
  const { search } = parsed(context);
  const statistics = summedStatistics(context, parts);
  if (statistics === undefined) writeMerged(context, search, parts);
  return statistics;
}

function parsed(context: KeyContext): { index: IndexDefinition; search: ParsedSearch } {
  const index = readableIndex(context, "ft.search");
  const search = parseSearch(argumentsFrom(context.argv, 2), index, context.searchDialect ?? 1);
  chargeQuery(context, search.query);
  return { index, search };
}
