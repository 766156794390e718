/** Parses the arguments of FT.SEARCH that follow the index name. */
import { ArgumentReader } from "./argument-reader.ts";
import { skipLanguage } from "./definition-parser.ts";
import { quoted, SearchError, unsupported } from "./errors.ts";
import type { IndexDefinition } from "./index-definition.ts";
import type { SearchRequest, SortOrder } from "./query.ts";
import { parseQuery, RESULTS_MAX, type ParsedQuery } from "./query-parser.ts";

export const RETURNED_FIELDS_MAX = 1024;
const LIMIT_DEFAULT = 10;

/** Words are never stemmed, and the total is always exact. */
const IGNORED_FLAGS = new Set(["VERBATIM", "WITHCOUNT", "WITHOUTCOUNT"]);
const UNSUPPORTED_OPTIONS = new Set(
  (
    "WITHSCORES SCORER EXPLAINSCORE WITHPAYLOADS PAYLOAD WITHSORTKEYS NOSTOPWORDS FILTER GEOFILTER " +
    "INKEYS INFIELDS SUMMARIZE HIGHLIGHT SLOP INORDER EXPANDER"
  ).split(" "),
);

export interface ParsedSearch {
  readonly request: SearchRequest;
  readonly query: ParsedQuery;
  /** False: the reply has only keys. */
  readonly hasContent: boolean;
  /** The fields of RETURN, by their name in the reply. Null returns the whole document. */
  readonly returned: ReadonlyMap<string, string> | null;
}

/** @throws SearchError */
export function parseSearch(words: readonly string[], index: IndexDefinition): ParsedSearch {
  const reader = new ArgumentReader(words);
  const text = reader.text("the query");
  const parameters = new Map<string, string>();
  let returned: ParsedSearch["returned"] = null;
  let hasContent = true;
  let sort: { readonly name: string; readonly isDescending: boolean } | null = null;
  let offset = 0;
  let limit = LIMIT_DEFAULT;
  while (!reader.isDone) {
    const option = reader.keyword("FT.SEARCH");
    if (option === "PARAMS") readParameters(reader.list(option), parameters);
    else if (option === "RETURN") returned = readReturned(reader.list(option));
    else if (option === "NOCONTENT") hasContent = false;
    else if (option === "SORTBY") {
      sort = { name: reader.text(option), isDescending: reader.accept("DESC") };
      if (!sort.isDescending) reader.accept("ASC");
    } else if (option === "LIMIT") {
      offset = reader.wholeNumber("the offset of LIMIT");
      limit = reader.wholeNumber("the count of LIMIT");
    } else skipOption(option, reader);
  }
  if (offset + limit > RESULTS_MAX) {
    throw new SearchError(`ERR LIMIT can reach at most ${RESULTS_MAX} results`);
  }
  const query = parseQuery(text, index, parameters);
  const order = sort && { by: sortKey(sort.name, index, query), isDescending: sort.isDescending };
  return {
    request: { filter: query.filter, nearest: query.nearest, order, offset, limit },
    query,
    hasContent: hasContent && returned?.size !== 0,
    returned,
  };
}

/** Consumes an option that cannot change the result, and refuses any other. */
function skipOption(option: string, reader: ArgumentReader): void {
  if (option === "TIMEOUT") reader.wholeNumber(option);
  else if (option === "LANGUAGE") skipLanguage(reader);
  else if (option === "DIALECT") {
    const dialect = reader.wholeNumber(option);
    if (dialect !== 2)
      throw new SearchError(`ERR DIALECT ${dialect} is not supported; use DIALECT 2`);
  } else if (UNSUPPORTED_OPTIONS.has(option)) throw unsupported(`FT.SEARCH ${option}`);
  else if (!IGNORED_FLAGS.has(option)) {
    throw new SearchError(`ERR Unknown argument ${quoted(option)} for FT.SEARCH`);
  }
}

function readParameters(words: readonly string[], parameters: Map<string, string>): void {
  const reader = new ArgumentReader(words);
  while (!reader.isDone) {
    const name = reader.text("PARAMS");
    if (parameters.has(name)) throw new SearchError(`ERR Duplicate parameter ${quoted(name)}`);
    parameters.set(name, reader.text("PARAMS"));
  }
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
