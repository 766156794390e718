import { read, LIMIT_OPTION } from "../../engine/commands/builders.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { parseSearch, type ParsedSearch } from "../../engine/search/search-parser.ts";
import type { KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import { ResultWriter } from "./result-writer.ts";
import {
  argumentsFrom,
  chargeQuery,
  documentsOf,
  readableIndex,
  queryCost,
  refusing,
  requireUnsharded,
  resultOf,
  SEARCH_READ,
} from "./search-command.ts";
import { partOf, partRequest, writeMerged } from "./search-parts.ts";
import { scoredPart, summedStatistics } from "./shard-statistics.ts";

export const ftSearch: ReadCommand = read("ft.search", SEARCH_READ, {
  summary: "Finds the documents of a search index that match a query",
  differs: "there is no highlighting; see [search](../using/search.md)",
  complexity: "O(N) where N is the number of matches, or of vectors that are compared",
  syntax:
    "index query [NOCONTENT] [VERBATIM] [NOSTOPWORDS] [WITHSCORES] [WITHSORTKEYS] " +
    "[INKEYS <inkeys: count:integer key:string...>] [INFIELDS <infields: count:integer field...>] " +
    "[SLOP slop:integer] [INORDER] [LANGUAGE language] [SCORER scorer] " +
    "[RETURN <return: count:integer field...>] [SORTBY <sortby: field [order: ASC | DESC]>] " +
    `${LIMIT_OPTION} [PARAMS <params: count:integer name_or_value...>] [DIALECT dialect:integer]`,
  cost: queryCost,
  run: refusing(runSearch),
  searches: true,
  acrossShards: { part: refusing(searchPart), merge: refusing(mergeParts) },
});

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
