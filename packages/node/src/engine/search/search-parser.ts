/** Parses the arguments of FT.SEARCH that follow the index name. */
import {
  ArgumentReader,
  numberOf,
  quoted,
  SearchError,
  unsupported,
  checkLimit,
  unknownArgument,
} from "./argument-reader.ts";
import { LANGUAGES, type IndexDefinition } from "./index-definition.ts";
import {
  SCORERS,
  type SearchRequest,
  type SortOrder,
  type MatchRequest,
  type Query,
  type Scorer,
  type TextFields,
} from "./query.ts";
import { RESULTS_MAX, parseQuery, slopOf, type ParsedQuery } from "./query-parser.ts";
import { circleOf, fieldNamed, fieldOfType, rangeOf } from "./query-terms.ts";

const DIALECT_MAX = 4;

/** Parses the options that decide which documents match and how they are scored. FT.SEARCH and FT.AGGREGATE share them. */
export class MatchOptions {
  /** Null unless the client named one. */
  scorer: Scorer | null = null;
  readonly parameters: Map<string, string> = new Map();
  readonly #index: IndexDefinition;
  readonly #defaultDialect: number;
  /** FILTER, GEOFILTER and INKEYS. */
  readonly #filters: Query[] = [];
  #dialect: number | null = null;
  #language: string;
  #isVerbatim = false;
  #keepsStopWords = false;
  #fields: TextFields = null;
  #slop = Infinity;
  #isInOrder = false;

  constructor(index: IndexDefinition, defaultDialect: number) {
    this.#index = index;
    this.#defaultDialect = index.defaultDialect ?? defaultDialect;
    this.#language = index.language;
  }

  get dialect(): number {
    return this.#dialect ?? this.#defaultDialect;
  }

  /**
   * Consumes the values of `option` and returns true if it is one of these options. FILTER is the numeric filter of FT.SEARCH.
   * @throws SearchError
   */
  read(option: string, reader: ArgumentReader): boolean {
    if (option === "PARAMS") this.#readParameters(reader.list(option));
    else if (option === "DIALECT") this.#dialect = readDialect(reader);
    else if (option === "SCORER") this.scorer = readScorer(reader);
    else if (option === "LANGUAGE") this.#readLanguage(reader);
    else if (option === "VERBATIM") this.#isVerbatim = true;
    else if (option === "NOSTOPWORDS") this.#keepsStopWords = true;
    else if (option === "SLOP") this.#slop = slopOf(reader.text(option));
    else if (option === "INORDER") this.#isInOrder = true;
    else if (option === "INFIELDS") this.#readFields(reader.list(option));
    else if (option === "INKEYS") this.#filters.push({ kind: "keys", keys: reader.list(option) });
    else if (option === "FILTER") this.#readRange(reader);
    else if (option === "GEOFILTER") this.#readCircle(reader);
    // A result is never partial. The request budget limits the time instead.
    else if (option === "TIMEOUT") reader.wholeNumber(option);
    else return false;
    return true;
  }

  /** Call this after all options are read. `isScored` says whether the command uses scores. @throws SearchError */
  parse(
    command: string,
    text: string,
    isScored: boolean,
  ): { readonly request: MatchRequest; readonly query: ParsedQuery } {
    const isNear = this.#slop < Infinity || this.#isInOrder;
    const query = parseQuery(text, this.#index, {
      dialect: this.dialect,
      isDefaultDialect: this.#dialect === null,
      parameters: this.parameters,
      fields: this.#fields,
      keepsStopWords: this.#keepsStopWords,
      proximity: isNear ? { slop: this.#slop, isInOrder: this.#isInOrder } : undefined,
    });
    const operands = [query.filter, ...this.#filters];
    const request: MatchRequest = {
      command,
      filter: operands.length === 1 ? query.filter : { kind: "and", operands },
      nearest: query.nearest,
      language: this.#isVerbatim || !this.#index.isStemmed ? null : this.#language,
      scorer: isScored ? (this.scorer ?? "BM25STD") : null,
    };
    return { request, query };
  }

  #readParameters(words: readonly string[]): void {
    const reader = new ArgumentReader(words);
    while (!reader.isDone) {
      const name = reader.text("PARAMS");
      if (this.parameters.has(name)) {
        throw new SearchError(`ERR Duplicate parameter ${quoted(name)}`);
      }
      this.parameters.set(name, reader.text("PARAMS"));
    }
  }

  #readLanguage(reader: ArgumentReader): void {
    const language = reader.keyword("LANGUAGE").toLowerCase();
    if (language === "chinese") throw unsupported("LANGUAGE chinese");
    if (LANGUAGES.includes(language)) this.#language = language;
    else throw new SearchError(`ERR No such language ${quoted(language)}`);
  }

  #readFields(names: readonly string[]): void {
    const fields = new Set(names.map((name) => this.#field(name, "TEXT")));
    this.#fields = fields.size === 0 ? null : [...fields];
  }

  #readRange(reader: ArgumentReader): void {
    const field = this.#field(reader.text("FILTER"), "NUMERIC");
    const bounds = [reader.text("FILTER"), reader.text("FILTER")];
    const [excludesMin, excludesMax] = bounds.map((bound) => bound.startsWith("("));
    const [min, max] = bounds.map((bound) => signedNumberOf(bound.replace(/^\(/, ""), "FILTER"));
    this.#filters.push(rangeOf(field, min, max, excludesMin, excludesMax));
  }

  #readCircle(reader: ArgumentReader): void {
    const field = this.#field(reader.text("GEOFILTER"), "GEO");
    const number = (): number => signedNumberOf(reader.text("GEOFILTER"), "GEOFILTER");
    this.#filters.push(circleOf(field, number(), number(), number(), reader.text("GEOFILTER")));
  }

  #field(name: string, type: "TEXT" | "NUMERIC" | "GEO"): number {
    const position = fieldNamed(this.#index, name);
    fieldOfType(this.#index, position, type);
    return position;
  }
}

/** Whether a word or tag of the query can add to a score. If none can, the scores need no statistics. */
export function hasTerms(query: Query): boolean {
  if ("operands" in query) return query.operands.some(hasTerms);
  return "operand" in query
    ? query.kind !== "not" && hasTerms(query.operand)
    : query.kind === "word" || query.kind === "tag";
}

function readDialect(reader: ArgumentReader): number {
  const dialect = reader.wholeNumber("DIALECT");
  if (dialect >= 1 && dialect <= DIALECT_MAX) return dialect;
  throw new SearchError(`ERR DIALECT must be between 1 and ${DIALECT_MAX}`);
}

function readScorer(reader: ArgumentReader): Scorer {
  const name = reader.keyword("SCORER");
  const scorer = SCORERS.find((known) => known === name);
  if (scorer !== undefined) return scorer;
  throw new SearchError(`ERR No such scorer ${quoted(name)}; use one of ${SCORERS.join(", ")}`);
}

function signedNumberOf(text: string, what: string): number {
  const number = numberOf(text);
  if (!Number.isNaN(number)) return number;
  throw new SearchError(`ERR ${what} needs a number, not ${quoted(text)}`);
}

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
    else if (!options.read(option, reader)) throw unknownArgument(option, "FT.SEARCH");
  }
  checkLimit(offset + limit, "LIMIT can reach", RESULTS_MAX, "results");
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
    checkLimit(returned.size, "RETURN can name", RETURNED_FIELDS_MAX, "fields");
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
