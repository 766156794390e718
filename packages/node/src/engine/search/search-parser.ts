/** Parses the arguments of FT.SEARCH that follow the index name. */
import { ArgumentReader } from "./argument-reader.ts";
import { quoted, SearchError, unsupported } from "./errors.ts";
import type { IndexDefinition } from "./index-definition.ts";
import { MatchOptions } from "./match-options.ts";
import type { SearchRequest, SortOrder } from "./query.ts";
import { RESULTS_MAX, type ParsedQuery } from "./query-parser.ts";

export const RETURNED_FIELDS_MAX = 1024;
const LIMIT_DEFAULT = 10;

/** The total is always exact, so WITHCOUNT and WITHOUTCOUNT change nothing. */
const FLAGS = new Set(["NOCONTENT", "WITHSCORES", "WITHSORTKEYS", "WITHCOUNT", "WITHOUTCOUNT"]);
const UNSUPPORTED_OPTIONS = new Set(
  "EXPLAINSCORE WITHPAYLOADS PAYLOAD SUMMARIZE HIGHLIGHT EXPANDER FORMAT".split(" "),
);

export interface ParsedSearch {
  readonly request: SearchRequest;
  readonly query: ParsedQuery;
  /** False if the reply has no fields. */
  readonly hasContent: boolean;
  readonly hasScores: boolean;
  readonly hasSortKeys: boolean;
  /** From dialect 3 on, a JSONPath returns an array of all its matches instead of the first. */
  readonly returnsAllMatches: boolean;
  /** Maps each name in the reply to the field that RETURN names. Null means the whole document. */
  readonly returned: ReadonlyMap<string, string> | null;
}

/** @throws SearchError */
export function parseSearch(
  words: readonly string[],
  index: IndexDefinition,
  defaultDialect: number,
): ParsedSearch {
  const reader = new ArgumentReader(words);
  const text = reader.text("the query");
  const options = new MatchOptions(index, defaultDialect);
  const flags = new Set<string>();
  let returned: ParsedSearch["returned"] = null;
  let sort: { readonly name: string; readonly isDescending: boolean } | null = null;
  let offset = 0;
  let limit = LIMIT_DEFAULT;
  while (!reader.isDone) {
    const option = reader.keyword("FT.SEARCH");
    if (FLAGS.has(option)) flags.add(option);
    else if (option === "RETURN") returned = readReturned(reader.list(option));
    else if (option === "SORTBY") {
      sort = { name: reader.text(option), isDescending: reader.accept("DESC") };
      if (!sort.isDescending) reader.accept("ASC");
    } else if (option === "LIMIT") {
      offset = reader.wholeNumber("the offset of LIMIT");
      limit = reader.wholeNumber("the count of LIMIT");
    } else if (UNSUPPORTED_OPTIONS.has(option)) throw unsupported(`FT.SEARCH ${option}`);
    else if (!options.read(option, reader)) {
      throw new SearchError(`ERR Unknown argument ${quoted(option)} for FT.SEARCH`);
    }
  }
  if (offset + limit > RESULTS_MAX) {
    throw new SearchError(`ERR LIMIT can reach at most ${RESULTS_MAX} results`);
  }
  const { request, query } = options.parse("ft.search", text, true);
  const order = sort && { by: sortKey(sort.name, index, query), isDescending: sort.isDescending };
  const hasScores = flags.has("WITHSCORES");
  const isRankedByDefault = index.isRanked && query.nearest === null;
  const isRanked = order === null && (isRankedByDefault || options.scorer !== null);
  const scorer = limit > 0 && (hasScores || isRanked) ? request.scorer : null;
  return {
    request: { ...request, scorer, order, offset, limit },
    query,
    hasContent: !flags.has("NOCONTENT") && returned?.size !== 0,
    hasScores,
    hasSortKeys: flags.has("WITHSORTKEYS"),
    returnsAllMatches: options.dialect >= 3,
    returned,
  };
}

function readReturned(words: readonly string[]): ReadonlyMap<string, string> {
  const reader = new ArgumentReader(words);
  const returned = new Map<string, string>();
  while (!reader.isDone) {
    const source = reader.text("RETURN");
    returned.set(reader.accept("AS") ? reader.text("AS") : source, source);
    if (returned.size > RETURNED_FIELDS_MAX) {
      throw new SearchError(`ERR RETURN can name at most ${RETURNED_FIELDS_MAX} fields`);
    }
  }
  return returned;
}

function sortKey(given: string, { fields }: IndexDefinition, query: ParsedQuery): SortOrder["by"] {
  for (const name of given.startsWith("@") ? [given, given.slice(1)] : [given]) {
    if (query.distanceNames.includes(name)) return name;
    const position = fields.findIndex((field) => field.name === name);
    if (position < 0) continue;
    if (fields[position].type === "VECTOR") throw unsupported("SORTBY a VECTOR field");
    return position;
  }
  throw new SearchError(`ERR Property ${quoted(given)} not loaded nor in schema`);
}
