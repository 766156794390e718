/**
 * Parses the leaves of a query: words, tags, ranges, circles and vectors. As in Redis, a stop word is dropped from the
 * query; methods return null for it.
 */
import { Buffer } from "node:buffer";
import { keywordOf, numberOf, quoted, SearchError, checkLimit } from "./argument-reader.ts";
import type { IndexDefinition, IndexField, TagField, VectorField } from "./index-definition.ts";
import type { Query, TermMatch, TextFields, VectorQuery, Vector, Proximity } from "./query.ts";
import {
  foldCase,
  foldTag,
  normalTag,
  vectorOfBlob,
  wordsOf,
  TYPOGRAPHIC,
  stopWordsOf,
} from "./terms.ts";

export function parameterIn(parameters: ReadonlyMap<string, string>, name: string): string {
  const value = parameters.get(name);
  if (value === undefined) throw new SearchError(`ERR No such parameter ${quoted(name)}`);
  return value;
}

/** Limits the query together with each use of a parameter. */
export const QUERY_BYTES_MAX = 1024 * 1024;

const NAME = /(?:[\w\u0080-\u00ff]|\\[^])+/y;
/** Unlike in Redis, a dot needs no backslash. LangChain.js sends none. */
export const FIELD_NAME = /(?:[\w.\u0080-\u00ff]|\\[^])+/y;
/** The same bytes that make up a word of a document. */
export const WORD = new RegExp(`(?:\\w|(?!${TYPOGRAPHIC})[\\u0080-\\u00ff]|\\\\[^])+`, "y");
const NUMBER = /[\w.+-]+/y;
const ESCAPE = /\\([^])/g;
/** A backslash before ASCII punctuation or whitespace. */
const PUNCTUATION_ESCAPE = /\\([\t-\r -/:-@[-`{-~])/g;

function unescaped(text: string): string {
  return text.includes("\\") ? text.replaceAll(ESCAPE, "$1") : text;
}

/**
 * The lexical level of a query: words, quoted strings, numbers and parameters. All texts are byte strings.
 * Methods that read something skip the whitespace before it, unless they say otherwise. They throw `SearchError`.
 */
class QueryScanner {
  at = 0;
  /** The amount counted against `QUERY_BYTES_MAX`. */
  bytes = 0;
  readonly #text: string;
  readonly #parameters: ReadonlyMap<string, string>;

  constructor(text: string, parameters: ReadonlyMap<string, string>) {
    this.#text = text;
    this.#parameters = parameters;
    this.#count(text);
  }

  /** The next character that is not whitespace; empty at the end. */
  peek(): string {
    while (this.#text.charCodeAt(this.at) <= 0x20) this.at++;
    return this.#text.charAt(this.at);
  }

  accept(symbol: string): boolean {
    this.peek();
    return this.acceptAdjacent(symbol);
  }

  /** Does not skip whitespace. */
  acceptAdjacent(symbol: string): boolean {
    if (!this.#text.startsWith(symbol, this.at)) return false;
    this.at += symbol.length;
    return true;
  }

  expect(symbol: string): void {
    if (!this.accept(symbol)) throw this.error(`expected '${symbol}'`);
  }

  /** Consumes a match of a sticky pattern. Does not skip whitespace. */
  match(pattern: RegExp): string | null {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    if (found !== null) this.at += found.length;
    return found;
  }

  /** Whether a sticky pattern matches here. Does not skip whitespace. */
  sees(pattern: RegExp): boolean {
    pattern.lastIndex = this.at;
    return pattern.test(this.#text);
  }

  /** Reads and unescapes a word. `what` names it in the error. */
  word(what: string, pattern: RegExp = NAME): string {
    this.peek();
    const word = this.match(pattern);
    if (word === null) throw this.error(`expected ${what}`);
    return unescaped(word);
  }

  /** The text between two quotes, with its escapes; null if no quote is next. Does not skip whitespace. */
  string(): string | null {
    const text = this.#text;
    const quote = text.charAt(this.at);
    if (quote !== '"' && quote !== "'") return null;
    const start = this.at + 1;
    let end = start;
    while (end < text.length && text[end] !== quote) end += text[end] === "\\" ? 2 : 1;
    if (end >= text.length) throw this.error("the quote is not closed");
    this.at = end + 1;
    return text.slice(start, end);
  }

  /** The value of `$name`; null if no `$` is next. Does not skip whitespace. */
  parameter(): string | null {
    if (!this.acceptAdjacent("$")) return null;
    return this.parameterNamed(this.word("the name of a parameter"));
  }

  parameterNamed(name: string): string {
    const value = parameterIn(this.#parameters, name);
    this.#count(value);
    return value;
  }

  /** Like `parameter`, for a word or tag. As in Redis, a backslash before punctuation is removed, and any other stays. */
  textParameter(): string | null {
    return this.parameter()?.replaceAll(PUNCTUATION_ESCAPE, "$1") ?? null;
  }

  /** A parameter, or a word that may have the characters of a number. */
  value(what: string): string {
    this.peek();
    const value = this.parameter() ?? this.match(NUMBER) ?? "";
    const rest = this.match(NAME) ?? "";
    if (value === "" && rest === "") throw this.error(`expected ${what}`);
    return value + unescaped(rest);
  }

  /** Reads a number, which may be infinite. A parameter may be preceded by a sign. */
  number(): number {
    const sign = this.accept("-") ? -1 : 1;
    if (sign === 1) this.accept("+");
    const start = this.at;
    const text = this.value("a number");
    const number = numberOf(text);
    if (!Number.isNaN(number)) return sign * number;
    this.at = start;
    throw this.error(`${quoted(text)} is not a number`);
  }

  error(reason: string): SearchError {
    const near = this.at < this.#text.length ? ` near ${quoted(this.#text.slice(this.at))}` : "";
    return new SearchError(`ERR Syntax error at offset ${this.at}${near}: ${reason}`);
  }

  #count(text: string): void {
    this.bytes += text.length;
    checkLimit(
      this.bytes,
      "a query can have",
      QUERY_BYTES_MAX,
      "bytes, including the parameters that it uses",
    );
  }
}

/** The most words, tags and ranges in one query. */
export const QUERY_TERMS_MAX = 65_536;

export const ALL: Query = { kind: "all" };
export const NOTHING: Query = { kind: "or", operands: [] };
export const NEGATIVE_NUMBER = /-\d+/y;

const STARTS_TERM = /[\w\u0080-\u00ff\\"'$]/y;
const WILDCARD_PATTERN = /w(?=["'])/y;
const TAG_PIECE = /(?:[!-)+-[\]-{~-\u00ff]|\\[^])+/y;
/** An operator of dialect 1, which ends a tag there unless it is escaped. */
const OPERATOR = /[$%():;@[\]~]|-(?!\d)/;
const METERS_PER_UNIT = new Map([
  ["M", 1],
  ["KM", 1000],
  ["FT", 0.3048],
  ["MI", 1609.34],
]);
const LATITUDE_MAX = 85.05112878;

export interface QueryOptions {
  readonly dialect: number;
  /** The client did not name the dialect, so a query that is invalid in dialect 1 is parsed as dialect 2. */
  readonly isDefaultDialect?: boolean;
  readonly parameters: ReadonlyMap<string, string>;
  /** INFIELDS. */
  readonly fields?: TextFields;
  /** NOSTOPWORDS. */
  readonly keepsStopWords?: boolean;
  /** SLOP and INORDER, which apply to every intersection. */
  readonly proximity?: Proximity | undefined;
}

export class QueryTerms extends QueryScanner {
  /** The amount counted against `QUERY_TERMS_MAX`. */
  count = 0;
  readonly index: IndexDefinition;
  readonly #stopWords: ReadonlySet<string>;
  readonly isDialect1: boolean;

  constructor(text: string, index: IndexDefinition, options: QueryOptions) {
    super(text, options.parameters);
    this.index = index;
    this.#stopWords = options.keepsStopWords === true ? new Set() : stopWordsOf(index);
    this.isDialect1 = options.dialect === 1 && text.trim() !== "*";
  }

  requireDialect2(): void {
    if (this.isDialect1) throw this.error("this is not valid in dialect 1");
  }

  counted(query: Query): Query {
    if (++this.count <= QUERY_TERMS_MAX) return query;
    throw new SearchError(`ERR a query can have at most ${QUERY_TERMS_MAX} terms`);
  }

  /** Reads a word, a pattern, a phrase or `*`. */
  text(fields: TextFields): Query | null {
    if (this.acceptAdjacent("%")) return this.#fuzzy(fields);
    const pattern = this.isDialect1 ? null : this.#wildcardPattern();
    if (pattern !== null) return this.#word(fields, foldCase(pattern), "wildcard");
    const isOpenAtStart = this.acceptAdjacent("*");
    if (isOpenAtStart && !this.sees(STARTS_TERM)) {
      this.requireDialect2();
      return this.counted(ALL);
    }
    const parameter = this.textParameter();
    const phrase = parameter === null ? this.string() : null;
    const text = parameter ?? phrase ?? this.match(NEGATIVE_NUMBER) ?? this.match(WORD);
    if (text === null) throw this.error("expected a word, a field or a bracket");
    const match = matchOf(isOpenAtStart, this.acceptAdjacent("*"));
    if (phrase === "" || (phrase !== null && match !== "exact")) this.requireDialect2();
    if (match === "exact" && phrase) return this.#phrase(fields, phrase);
    if (match === "exact" && parameter === null && this.#stopWords.has(foldCase(text))) return null;
    const term = foldCase(parameter ?? unescaped(text));
    if (term === "") this.#requireEmptyIndexed(fields ?? this.index.fields.keys(), match);
    return this.#word(fields, term, match, match === "exact");
  }

  /** Reads the tags after `{`. */
  tags(field: number): Query {
    const definition = fieldOfType(this.index, field, "TAG");
    const operands = [this.#tag(field, definition)];
    while (this.accept("|")) operands.push(this.#tag(field, definition));
    this.expect("}");
    return operands.length === 1 ? operands[0] : { kind: "or", operands };
  }

  /** Reads a numeric range, or the circle of a GEO field, after `[`. */
  range(field: number): Query {
    if (this.index.fields[field].type === "GEO") {
      const [longitude, latitude, radius] = [0, 1, 2].map(() => {
        const number = this.number();
        this.accept(",");
        return number;
      });
      return circleOf(field, longitude, latitude, radius, this.value("a unit"));
    }
    fieldOfType(this.index, field, "NUMERIC");
    const excludesMin = this.accept("(");
    const min = this.number();
    if (!excludesMin && this.peek() === "]") {
      this.requireDialect2();
      return rangeOf(field, min, min);
    }
    this.accept(",");
    const excludesMax = this.accept("(");
    return rangeOf(field, min, this.number(), excludesMin, excludesMax);
  }

  comparison(field: number, operator: string): Query {
    this.requireDialect2();
    fieldOfType(this.index, field, "NUMERIC");
    const number = this.number();
    const min = operator.startsWith("<") ? -Infinity : number;
    const max = operator.startsWith(">") ? Infinity : number;
    const range = this.counted(rangeOf(field, min, max, operator === ">", operator === "<"));
    return operator === "!=" ? { kind: "not", operand: range } : range;
  }

  vector(field: number): VectorQuery {
    const definition = fieldOfType(this.index, field, "VECTOR");
    this.peek();
    const blob = this.parameter();
    if (blob === null) throw this.error("expected a parameter that holds the vector");
    return { field, vector: queryVector(blob, definition), distanceName: null };
  }

  #word(fields: TextFields, term: string, match: TermMatch, isStemmed = false): Query {
    return this.counted({ kind: "word", fields, term, match, isStemmed });
  }

  #phrase(fields: TextFields, text: string): Query | null {
    const operands = wordsOf(text, this.#stopWords).map((word) =>
      this.#word(fields, word, "exact"),
    );
    if (operands.length < 2) return operands.at(0) ?? null;
    return { kind: "and", operands, proximity: { slop: 0, isInOrder: true } };
  }

  /** The first percent sign is already read. */
  #fuzzy(fields: TextFields): Query {
    const distance = this.accept("%") ? (this.accept("%") ? 3 : 2) : 1;
    this.peek();
    const term = this.textParameter() ?? unescaped(this.match(WORD) ?? "");
    if (term === "") throw this.error("expected a word between one to three percent signs");
    for (let left = distance; left > 0; left--) this.expect("%");
    return this.#word(fields, foldCase(term), distance);
  }

  /** Returns the pattern of `w'...'` with its escapes, or null if none is next. */
  #wildcardPattern(): string | null {
    if (this.match(WILDCARD_PATTERN) === null) return null;
    const pattern = this.string()!;
    return /^\$\w+$/.test(pattern) ? this.parameterNamed(pattern.slice(1)) : pattern;
  }

  #requireEmptyIndexed(fields: Iterable<number>, match: TermMatch): void {
    if (match !== "exact") throw this.error("a wildcard needs at least one character");
    for (const position of fields) {
      const field = this.index.fields[position];
      if ("indexesEmpty" in field && field.indexesEmpty) return;
    }
    throw new SearchError("ERR Use `INDEXEMPTY` in field creation to search for the empty string");
  }

  #tag(field: number, definition: TagField): Query {
    const isOpenAtStart = this.accept("*");
    const pattern = isOpenAtStart ? null : this.#wildcardPattern();
    if (pattern !== null) {
      this.requireDialect2();
      const term = foldTag(pattern, definition);
      return this.counted({ kind: "tag", field, term, match: "wildcard" });
    }
    if (this.sees(/"|''/y)) this.requireDialect2();
    const text = this.textParameter() ?? unescaped(this.string() ?? this.#bareTag());
    const match = matchOf(isOpenAtStart, this.acceptAdjacent("*"));
    // A space next to a wildcard is inside the tag, so it must not be trimmed.
    const term = match === "exact" ? normalTag(text, definition) : foldTag(text, definition);
    if (term === "") this.#requireEmptyIndexed([field], match);
    return this.counted({ kind: "tag", field, term, match });
  }

  /** Returns the tag with its escapes, and with one space for each run of whitespace inside it. */
  #bareTag(): string {
    const pieces: string[] = [];
    for (let piece = this.match(TAG_PIECE); piece !== null; piece = this.match(TAG_PIECE)) {
      pieces.push(piece);
      this.peek();
    }
    if (pieces.length === 0) throw this.error("expected a tag");
    const tag = pieces.join(" ");
    if (OPERATOR.test(tag.replaceAll(/\\[^]/g, ""))) this.requireDialect2();
    return tag;
  }
}

/** Returns the position of the field that queries call `name`. @throws SearchError */
export function fieldNamed({ fields }: IndexDefinition, name: string): number {
  const position = fields.findIndex((field) => field.name === name);
  if (position < 0) throw new SearchError(`ERR Unknown field ${quoted(name)}`);
  return position;
}

/** @throws SearchError if the field has another type */
export function fieldOfType<Type extends IndexField["type"]>(
  { fields }: IndexDefinition,
  position: number,
  type: Type,
): Extract<IndexField, { type: Type }> {
  const field = fields[position];
  if (field.type === type) return field as Extract<IndexField, { type: Type }>;
  throw new SearchError(
    `ERR Expected a ${type} field, but ${quoted(field.name)} is a ${field.type} field`,
  );
}

/** @throws SearchError unless the blob is a valid vector of the field */
export function queryVector(blob: string, field: VectorField): Vector {
  const vector = vectorOfBlob(Buffer.from(blob, "latin1"), field);
  if (vector !== null) return vector;
  const { name, dimensions, dataType } = field;
  throw new SearchError(
    `ERR the query vector for ${quoted(name)} must be ${dimensions} finite ${dataType} numbers; it has ${blob.length} bytes`,
  );
}

export function rangeOf(
  field: number,
  min: number,
  max: number,
  excludesMin = false,
  excludesMax = false,
): Query {
  return { kind: "range", field, min, max, excludesMin, excludesMax };
}

export function isPosition(longitude: number, latitude: number): boolean {
  return Math.abs(longitude) <= 180 && Math.abs(latitude) <= LATITUDE_MAX;
}

/** @throws SearchError */
export function circleOf(
  field: number,
  longitude: number,
  latitude: number,
  radius: number,
  unit: string,
): Query {
  const meters = METERS_PER_UNIT.get(keywordOf(unit));
  if (meters === undefined) {
    throw new SearchError(`ERR Invalid GeoFilter unit ${quoted(unit)}; use m, km, ft or mi`);
  }
  if (!isPosition(longitude, latitude)) {
    throw new SearchError(`ERR Invalid GeoFilter lat/lon: ${longitude},${latitude} is off the map`);
  }
  if (!(radius > 0)) throw new SearchError("ERR Invalid GeoFilter radius: it must be positive");
  return { kind: "circle", field, longitude, latitude, radiusMeters: radius * meters };
}

function matchOf(isOpenAtStart: boolean, isOpenAtEnd: boolean): TermMatch {
  if (isOpenAtStart) return isOpenAtEnd ? "infix" : "suffix";
  return isOpenAtEnd ? "prefix" : "exact";
}
