import { SearchError } from "../../search/errors.ts";
import type { IndexDefinition } from "../../search/index-definition.ts";
import type { SearchRequest } from "../../search/query.ts";
import { parseSearch, type ParsedSearch } from "../../search/search-parser.ts";
import { QUERY_BYTES_MAX } from "../../search/query-scanner.ts";
import { arg, block, multiple, oneOf, optional, word } from "../builders.ts";
import type { CommandArgument, KeyContext, ReadCommand } from "../command.ts";
import { READ_NS } from "../costs.ts";
import type { SearchResult } from "../views/document-search-view.ts";
import { ResultWriter } from "./result-writer.ts";
import {
  argumentBytes,
  argumentsFrom,
  documentsOf,
  INDEX_ARGUMENT,
  namedIndex,
  refusing,
  requireUnsharded,
  SEARCH_FACTS,
} from "./search-command.ts";
import { partOf, partRequest, writeMerged, type SearchPart } from "./search-parts.ts";

const QUERY_BYTE_NS = 300;
const TERM_NS = 100;
const TERM_BYTES = 96;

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
  differs:
    "only dialect 2 exists, and results are neither ranked nor stemmed; see [search](../using/search.md)",
  complexity: "O(N) where N is the number of matches, or of vectors that are compared",
  arity: -3,
  flags: ["readonly", "noscript"],
  categories: ["read", "slow", "search"],
  arguments: [
    INDEX_ARGUMENT,
    arg("query", "string"),
    optional(word("NOCONTENT")),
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
  // The query terms, the search and the reply are charged while the command runs.
  cost: (estimate) => {
    const { argv } = estimate;
    const queryBytes = argv.count > 2 ? Math.min(argv.length(2), QUERY_BYTES_MAX) : 0;
    const bytes = argumentBytes(argv);
    estimate.work(20_000 + argv.count * 300 + bytes * READ_NS + queryBytes * QUERY_BYTE_NS);
    estimate.temporary(bytes + argv.count * 96 + queryBytes * 16);
  },
  run: refusing(runSearch),
  searches: true,
  acrossShards: { part: refusing(searchPart), merge: refusing(mergeParts) },
};

function runSearch(context: KeyContext): void {
  requireUnsharded(context);
  const { index, search } = parsed(context);
  // An invalid path in RETURN is an error even if nothing matches.
  const writer = new ResultWriter(context, index, search);
  const result = resultOf(context, index, search.request);
  if (result !== undefined) writer.write(result);
}

function searchPart(context: KeyContext): SearchPart | undefined {
  const { index, search } = parsed(context);
  const writer = new ResultWriter(context, index, search);
  const result = resultOf(context, index, partRequest(search.request));
  return result && partOf(context, search.request, result, writer);
}

function mergeParts(context: KeyContext, parts: readonly unknown[]): void {
  writeMerged(context, parsed(context).search, parts);
}

function parsed(context: KeyContext): { index: IndexDefinition; search: ParsedSearch } {
  const index = namedIndex(context);
  const search = parseSearch(argumentsFrom(context.argv, 2), index);
  const { termCount, bytes } = search.query;
  context.budget?.require(
    termCount * TERM_NS + bytes * 4 * READ_NS,
    termCount * TERM_BYTES + bytes * 2,
  );
  return { index, search };
}

/** Returns undefined if the index is not ready; the command then runs again later. */
function resultOf(
  context: KeyContext,
  index: IndexDefinition,
  request: SearchRequest,
): SearchResult | undefined {
  const result = documentsOf(context).search(context, index, request);
  if (result === "later") return undefined;
  if ("errorText" in result) throw new SearchError(result.errorText);
  return result;
}
