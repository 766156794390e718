/**
 * Parses the leaves of a query: words, tags, ranges, circles and vectors. As in Redis, a stop word is dropped from the
 * query; methods return null for it.
 */
import { Buffer } from "node:buffer";
import { keywordOf } from "./argument-reader.ts";
import { quoted, SearchError } from "./errors.ts";
import type { IndexDefinition, IndexField, TagField, VectorField } from "./index-definition.ts";
import type { Query, TermMatch, TextFields, VectorQuery, Vector } from "./query.ts";
import { unescaped, WORD, type QueryScanner } from "./query-scanner.ts";
import { foldCase, foldTag, normalTag, vectorOfBlob, wordsOf } from "./terms.ts";

/** The most words, tags and ranges in one query. */
export const QUERY_TERMS_MAX = 65_536;

export const ALL: Query = { kind: "all" };
export const NOTHING: Query = { kind: "or", operands: [] };
export const NEGATIVE_NUMBER: RegExp = /-\d+/y;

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

export class QueryTerms {
  /** The amount counted against `QUERY_TERMS_MAX`. */
  count = 0;
  readonly #scanner: QueryScanner;
  readonly #index: IndexDefinition;
  readonly #stopWords: ReadonlySet<string>;
  readonly #isDialect1: boolean;

  constructor(
    scanner: QueryScanner,
    index: IndexDefinition,
    stopWords: ReadonlySet<string>,
    isDialect1: boolean,
  ) {
    this.#scanner = scanner;
    this.#index = index;
    this.#stopWords = stopWords;
    this.#isDialect1 = isDialect1;
  }

  requireDialect2(): void {
    if (this.#isDialect1) throw this.#scanner.error("this is not valid in dialect 1");
  }

  counted(query: Query): Query {
    if (++this.count <= QUERY_TERMS_MAX) return query;
    throw new SearchError(`ERR a query can have at most ${QUERY_TERMS_MAX} terms`);
  }

  /** Reads a word, a pattern, a phrase or `*`. */
  text(fields: TextFields): Query | null {
    const scanner = this.#scanner;
    if (scanner.acceptAdjacent("%")) return this.#fuzzy(fields);
    const pattern = this.#isDialect1 ? null : this.#wildcardPattern();
    if (pattern !== null) return this.#word(fields, foldCase(pattern), "wildcard");
    const isOpenAtStart = scanner.acceptAdjacent("*");
    if (isOpenAtStart && !scanner.sees(STARTS_TERM)) {
      this.requireDialect2();
      return this.counted(ALL);
    }
    const parameter = scanner.textParameter();
    const phrase = parameter === null ? scanner.string() : null;
    const text = parameter ?? phrase ?? scanner.match(NEGATIVE_NUMBER) ?? scanner.match(WORD);
    if (text === null) throw scanner.error("expected a word, a field or a bracket");
    const match = matchOf(isOpenAtStart, scanner.acceptAdjacent("*"));
    if (phrase === "" || (phrase !== null && match !== "exact")) this.requireDialect2();
    if (match === "exact" && phrase) return this.#phrase(fields, phrase);
    if (match === "exact" && parameter === null && this.#stopWords.has(foldCase(text))) return null;
    const term = foldCase(parameter ?? unescaped(text));
    if (term === "") this.#requireEmptyIndexed(fields ?? this.#index.fields.keys(), match);
    return this.#word(fields, term, match, match === "exact");
  }

  /** Reads the tags after `{`. */
  tags(field: number): Query {
    const definition = fieldOfType(this.#index, field, "TAG");
    const operands = [this.#tag(field, definition)];
    while (this.#scanner.accept("|")) operands.push(this.#tag(field, definition));
    this.#scanner.expect("}");
    return operands.length === 1 ? operands[0] : { kind: "or", operands };
  }

  /** Reads a numeric range, or the circle of a GEO field, after `[`. */
  range(field: number): Query {
    const scanner = this.#scanner;
    if (this.#index.fields[field].type === "GEO") {
      const [longitude, latitude, radius] = [0, 1, 2].map(() => {
        const number = scanner.number();
        scanner.accept(",");
        return number;
      });
      return circleOf(field, longitude, latitude, radius, scanner.value("a unit"));
    }
    fieldOfType(this.#index, field, "NUMERIC");
    const excludesMin = scanner.accept("(");
    const min = scanner.number();
    if (!excludesMin && scanner.peek() === "]") {
      this.requireDialect2();
      return rangeOf(field, min, min);
    }
    scanner.accept(",");
    const excludesMax = scanner.accept("(");
    return rangeOf(field, min, scanner.number(), excludesMin, excludesMax);
  }

  comparison(field: number, operator: string): Query {
    this.requireDialect2();
    fieldOfType(this.#index, field, "NUMERIC");
    const number = this.#scanner.number();
    const min = operator.startsWith("<") ? -Infinity : number;
    const max = operator.startsWith(">") ? Infinity : number;
    const range = this.counted(rangeOf(field, min, max, operator === ">", operator === "<"));
    return operator === "!=" ? { kind: "not", operand: range } : range;
  }

  vector(field: number): VectorQuery {
    const definition = fieldOfType(this.#index, field, "VECTOR");
    this.#scanner.peek();
    const blob = this.#scanner.parameter();
    if (blob === null) throw this.#scanner.error("expected a parameter that holds the vector");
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
    const scanner = this.#scanner;
    const distance = scanner.accept("%") ? (scanner.accept("%") ? 3 : 2) : 1;
    scanner.peek();
    const term = scanner.textParameter() ?? unescaped(scanner.match(WORD) ?? "");
    if (term === "") throw scanner.error("expected a word between one to three percent signs");
    for (let left = distance; left > 0; left--) scanner.expect("%");
    return this.#word(fields, foldCase(term), distance);
  }

  /** Returns the pattern of `w'...'` with its escapes, or null if none is next. */
  #wildcardPattern(): string | null {
    if (this.#scanner.match(WILDCARD_PATTERN) === null) return null;
    const pattern = this.#scanner.string()!;
    return /^\$\w+$/.test(pattern) ? this.#scanner.parameterNamed(pattern.slice(1)) : pattern;
  }

  #requireEmptyIndexed(fields: Iterable<number>, match: TermMatch): void {
    if (match !== "exact") throw this.#scanner.error("a wildcard needs at least one character");
    for (const position of fields) {
      const field = this.#index.fields[position];
      if ("indexesEmpty" in field && field.indexesEmpty) return;
    }
    throw new SearchError("ERR Use `INDEXEMPTY` in field creation to search for the empty string");
  }

  #tag(field: number, definition: TagField): Query {
    const scanner = this.#scanner;
    const isOpenAtStart = scanner.accept("*");
    const pattern = isOpenAtStart ? null : this.#wildcardPattern();
    if (pattern !== null) {
      this.requireDialect2();
      const term = foldTag(pattern, definition);
      return this.counted({ kind: "tag", field, term, match: "wildcard" });
    }
    if (scanner.sees(/"|''/y)) this.requireDialect2();
    const text = scanner.textParameter() ?? unescaped(scanner.string() ?? this.#bareTag());
    const match = matchOf(isOpenAtStart, scanner.acceptAdjacent("*"));
    // A space next to a wildcard is inside the tag, so it must not be trimmed.
    const term = match === "exact" ? normalTag(text, definition) : foldTag(text, definition);
    if (term === "") this.#requireEmptyIndexed([field], match);
    return this.counted({ kind: "tag", field, term, match });
  }

  /** Returns the tag with its escapes, and with one space for each run of whitespace inside it. */
  #bareTag(): string {
    const scanner = this.#scanner;
    const pieces: string[] = [];
    for (let piece = scanner.match(TAG_PIECE); piece !== null; piece = scanner.match(TAG_PIECE)) {
      pieces.push(piece);
      scanner.peek();
    }
    if (pieces.length === 0) throw scanner.error("expected a tag");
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
