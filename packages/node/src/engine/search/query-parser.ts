/**
 * Parses a query of dialect 2:
 *
 *   query      = union ["=>" "[" "KNN" count "@" field $vector {name value} "]" [attributes]]
 *   union      = all {"|" all}
 *   all        = clause {clause}
 *   clause     = "-" clause | primary [attributes]
 *   primary    = "*" | "(" union ")" | text | "ismissing(@" field ")" | "@" field comparison number
 *              | "@" field {"|" field} ":" clause | "@" field ":" ("{" tags "}" | "[" range "]")
 *   attributes = "=>" "{" {"$" name ":" value [";"]} "}"
 *
 * As in Redis, a stop word drops out of the query, which a null stands for here.
 */
import { Buffer } from "node:buffer";
import { keywordOf, wholeNumberOf } from "./argument-reader.ts";
import { quoted, SearchError, unsupported } from "./errors.ts";
import type { IndexDefinition, IndexField, TagField } from "./index-definition.ts";
import type { NearestQuery, Query, TermMatch, VectorQuery } from "./query.ts";
import { QueryScanner, unescaped, WORD } from "./query-scanner.ts";
import { foldCase, normalTag, stopWordsOf, vectorOfBlob, wordsOf } from "./terms.ts";

/** Maximum nesting of brackets, negations and field names around a clause. */
export const QUERY_DEPTH_MAX = 256;
/** Maximum words, tags and ranges. A word counts once for each field that it is searched in. */
export const QUERY_TERMS_MAX = 65_536;
/** Limits the count of KNN, and the offset plus count of LIMIT. */
export const RESULTS_MAX = 1_000_000;

export interface ParsedQuery {
  readonly filter: Query;
  readonly nearest: NearestQuery | null;
  /** The names under which the query yields distances. */
  readonly distanceNames: readonly string[];
  /** The amounts counted against `QUERY_TERMS_MAX` and `QUERY_BYTES_MAX`. */
  readonly termCount: number;
  readonly bytes: number;
}

const ALL: Query = { kind: "all" };
const NOTHING: Query = { kind: "or", operands: [] };

/** Whitespace, and punctuation without a meaning in queries. An apostrophe after a word does not open a quote. */
const SEPARATORS = /(?:[^\w\u0080-\u00ff\\"'$%()*:;=@[\]{|}~-]|=(?!>)|(?<=[\w\u0080-\u00ff])')+/y;
const NEGATIVE_NUMBER = /-\d+/y;
const STARTS_TERM = /[\w\u0080-\u00ff\\"'$]/y;
const WILDCARD_PATTERN = /w["']/y;
const IS_MISSING = /ismissing\s*\(/iy;
const VECTOR_RANGE = /vector_range\b/iy;
const COMPARISON = /[=!]=|[<>]=?/y;
const TAG_PIECE = /(?:[!-)+-[\]-{~-\u00ff]|\\[^])+/y;
/** These attributes only tune how Redis finds or ranks results. */
const IGNORED_VECTOR_ATTRIBUTES = new Set([
  "EPSILON",
  "HYBRID_POLICY",
  "BATCH_SIZE",
  "SHARD_K_RATIO",
  "WEIGHT",
]);

/** @throws SearchError */
export function parseQuery(
  text: string,
  index: IndexDefinition,
  parameters: ReadonlyMap<string, string>,
): ParsedQuery {
  return new QueryParser(new QueryScanner(text, parameters), index).parse();
}

/** The positions of the TEXT fields that words are searched in; null outside `@field:`. */
type Scope = readonly number[] | null;

class QueryParser {
  readonly #scanner: QueryScanner;
  readonly #index: IndexDefinition;
  readonly #positions: ReadonlyMap<string, number>;
  readonly #textFields: readonly number[];
  readonly #stopWords: ReadonlySet<string>;
  readonly #distanceNames = new Set<string>();
  #termCount = 0;
  #depth = 0;

  constructor(scanner: QueryScanner, index: IndexDefinition) {
    this.#scanner = scanner;
    this.#index = index;
    this.#positions = new Map(index.fields.map(({ name }, position) => [name, position]));
    this.#textFields = index.fields.flatMap(({ type, isIndexed }, position) =>
      type === "TEXT" && isIndexed ? [position] : [],
    );
    this.#stopWords = stopWordsOf(index);
  }

  parse(): ParsedQuery {
    const scanner = this.#scanner;
    const filter = this.#next() === "" ? null : this.#union(null);
    const nearest = scanner.accept("=>") ? this.#nearest() : null;
    if (scanner.peek() !== "") throw scanner.error("expected the end of the query");
    return {
      filter: filter ?? (nearest === null ? NOTHING : ALL),
      nearest,
      distanceNames: [...this.#distanceNames],
      termCount: this.#termCount,
      bytes: scanner.bytes,
    };
  }

  /** Skips separators and returns the next character. */
  #next(): string {
    this.#scanner.match(SEPARATORS);
    return this.#scanner.peek();
  }

  #union(scope: Scope): Query | null {
    const operands = [this.#intersection(scope)];
    while (this.#scanner.accept("|")) operands.push(this.#intersection(scope));
    return combined("or", operands);
  }

  #intersection(scope: Scope): Query | null {
    const operands = [this.#clause(scope)];
    while (!["", "|", ")", "="].includes(this.#next())) operands.push(this.#clause(scope));
    return combined("and", operands);
  }

  #clause(scope: Scope): Query | null {
    const scanner = this.#scanner;
    if (++this.#depth > QUERY_DEPTH_MAX) {
      throw new SearchError(`ERR a query can be nested at most ${QUERY_DEPTH_MAX} levels deep`);
    }
    let query: Query | null;
    if (this.#next() === "-" && !scanner.sees(NEGATIVE_NUMBER)) {
      scanner.at++;
      const operand = this.#clause(scope);
      query = operand === null ? null : { kind: "not", operand };
    } else query = this.#withAttributes(this.#primary(scope));
    this.#depth--;
    return query;
  }

  #primary(scope: Scope): Query | null {
    const scanner = this.#scanner;
    const first = this.#next();
    if (first === "%") throw unsupported("fuzzy matching (%word%)");
    if (first === "~") throw unsupported("the optional operator (~)");
    if (scanner.accept("(")) {
      const inner = this.#union(scope);
      scanner.expect(")");
      return inner;
    }
    const isMissing = scanner.match(IS_MISSING) !== null;
    if (!isMissing && first !== "@") return this.#text(scope ?? this.#textFields);
    if (scope !== null) throw scanner.error("a field cannot be named inside another field");
    scanner.expect("@");
    const field = this.#field();
    return isMissing ? this.#missing(field) : this.#fieldClause(field);
  }

  #missing(field: number): Query {
    const { indexesMissing, name } = this.#index.fields[field];
    if (!indexesMissing) {
      throw new SearchError(`ERR ismissing needs INDEXMISSING on the field ${quoted(name)}`);
    }
    this.#scanner.expect(")");
    return this.#counted({ kind: "missing", field });
  }

  #fieldClause(field: number): Query | null {
    const scanner = this.#scanner;
    scanner.peek();
    const comparison = scanner.match(COMPARISON);
    if (comparison !== null) return this.#comparison(field, comparison);
    const fields = new Set([field]);
    while (scanner.accept("|")) fields.add(this.#field());
    scanner.expect(":");
    if (fields.size === 1 && scanner.accept("{")) return this.#tags(field);
    if (fields.size === 1 && scanner.accept("[")) {
      scanner.peek();
      const range = scanner.match(VECTOR_RANGE) ? this.#vectorRange(field) : this.#range(field);
      scanner.expect("]");
      return this.#counted(range);
    }
    for (const position of fields) this.#typed(position, "TEXT");
    return this.#clause([...fields]);
  }

  /** Reads the name of a field and returns its position. */
  #field(): number {
    const name = this.#scanner.word("the name of a field");
    const position = this.#positions.get(name);
    if (position === undefined) throw new SearchError(`ERR Unknown field ${quoted(name)}`);
    if (this.#index.fields[position].isIndexed) return position;
    throw new SearchError(`ERR the field ${quoted(name)} has NOINDEX and cannot be queried`);
  }

  #typed<Type extends IndexField["type"]>(
    position: number,
    type: Type,
  ): Extract<IndexField, { type: Type }> {
    const field = this.#index.fields[position];
    if (field.type === type) return field as Extract<IndexField, { type: Type }>;
    throw new SearchError(
      `ERR Expected a ${type} field, but ${quoted(field.name)} is a ${field.type} field`,
    );
  }

  /** A word, a phrase or `*`. */
  #text(fields: readonly number[]): Query | null {
    const scanner = this.#scanner;
    if (scanner.sees(WILDCARD_PATTERN)) throw unsupported("wildcard matching (w'pattern')");
    const isOpenAtStart = scanner.acceptAdjacent("*");
    if (isOpenAtStart && !scanner.sees(STARTS_TERM)) return this.#counted(ALL);
    const parameter = scanner.parameter();
    const phrase = parameter === null ? scanner.string() : null;
    const text = parameter ?? phrase ?? scanner.match(NEGATIVE_NUMBER) ?? scanner.match(WORD);
    if (text === null) throw scanner.error("expected a word, a field or a bracket");
    const match = matchOf(isOpenAtStart, scanner.acceptAdjacent("*"));
    if (fields.length === 0) return this.#counted(NOTHING);
    let term = foldCase(parameter ?? unescaped(text));
    if (match === "exact" && phrase !== null && phrase !== "") {
      const words = wordsOf(phrase, this.#stopWords);
      if (words.length === 0) return null;
      if (words.length > 1) {
        return anyOf(
          fields.map((field) => this.#counted({ kind: "phrase", field, words }, words.length)),
        );
      }
      [term] = words;
    } else if (match === "exact" && parameter === null && this.#stopWords.has(foldCase(text))) {
      return null;
    }
    if (term === "") return anyOf(this.#emptyTerms(fields, match));
    return anyOf(fields.map((field) => this.#counted({ kind: "term", field, term, match })));
  }

  #emptyTerms(fields: readonly number[], match: TermMatch): Query[] {
    if (match !== "exact") throw this.#scanner.error("a wildcard needs at least one character");
    const able = fields.filter((position) => {
      const field = this.#index.fields[position];
      return "indexesEmpty" in field && field.indexesEmpty;
    });
    if (able.length === 0) {
      throw new SearchError("ERR a search for the empty string needs INDEXEMPTY on the field");
    }
    return able.map((field) => this.#counted({ kind: "term", field, term: "", match }));
  }

  #tags(field: number): Query {
    const definition = this.#typed(field, "TAG");
    const tags = [this.#tag(field, definition)];
    while (this.#scanner.accept("|")) tags.push(this.#tag(field, definition));
    this.#scanner.expect("}");
    return anyOf(tags);
  }

  #tag(field: number, definition: TagField): Query {
    const scanner = this.#scanner;
    const isOpenAtStart = scanner.accept("*");
    if (scanner.sees(WILDCARD_PATTERN)) throw unsupported("wildcard matching (w'pattern')");
    const text = scanner.parameter() ?? unescaped(scanner.string() ?? this.#bareTag());
    const match = matchOf(isOpenAtStart, scanner.acceptAdjacent("*"));
    // A space next to a wildcard is inside the tag, so it must not be trimmed.
    let term = definition.isCaseSensitive ? text : foldCase(text);
    if (match === "exact") term = normalTag(text, definition);
    if (term === "") return this.#emptyTerms([field], match)[0];
    return this.#counted({ kind: "term", field, term, match });
  }

  /** Reads an unquoted tag, keeping its escapes and collapsing each run of white space to one space. */
  #bareTag(): string {
    const scanner = this.#scanner;
    const pieces: string[] = [];
    for (let piece = scanner.match(TAG_PIECE); piece !== null; piece = scanner.match(TAG_PIECE)) {
      pieces.push(piece);
      scanner.peek();
    }
    if (pieces.length === 0) throw scanner.error("expected a tag");
    return pieces.join(" ");
  }

  #range(field: number): Query {
    const scanner = this.#scanner;
    this.#typed(field, "NUMERIC");
    const excludesMin = scanner.accept("(");
    const min = scanner.number();
    if (!excludesMin && scanner.peek() === "]") return rangeOf(field, min, min);
    scanner.accept(",");
    const excludesMax = scanner.accept("(");
    return { kind: "range", field, min, max: scanner.number(), excludesMin, excludesMax };
  }

  #comparison(field: number, operator: string): Query {
    this.#typed(field, "NUMERIC");
    const number = this.#scanner.number();
    const min = operator.startsWith("<") ? -Infinity : number;
    const max = operator.startsWith(">") ? Infinity : number;
    const range = this.#counted(rangeOf(field, min, max, operator === ">", operator === "<"));
    return operator === "!=" ? { kind: "not", operand: range } : range;
  }

  #vectorRange(field: number): Query {
    const radius = this.#scanner.number();
    if (radius < 0) throw new SearchError("ERR the radius of VECTOR_RANGE must not be negative");
    return { kind: "vectorRange", radius, ...this.#vectorQuery(field) };
  }

  #vectorQuery(field: number): VectorQuery {
    const definition = this.#typed(field, "VECTOR");
    this.#scanner.peek();
    const blob = this.#scanner.parameter();
    if (blob === null) throw this.#scanner.error("expected a parameter that holds the vector");
    const vector = vectorOfBlob(Buffer.from(blob, "latin1"), definition);
    if (vector !== null) return { field, vector, distanceName: null };
    const { name, dimensions, dataType } = definition;
    throw new SearchError(
      `ERR the query vector for ${quoted(name)} must be ${dimensions} finite ${dataType} numbers; it has ${blob.length} bytes`,
    );
  }

  #nearest(): NearestQuery {
    const scanner = this.#scanner;
    scanner.expect("[");
    if (keywordOf(scanner.word("KNN")) !== "KNN") throw scanner.error("expected KNN");
    const count = wholeNumberOf(scanner.value("the count of KNN"), "the count of KNN");
    if (count > RESULTS_MAX)
      throw new SearchError(`ERR KNN can find at most ${RESULTS_MAX} results`);
    scanner.expect("@");
    const query = this.#vectorQuery(this.#field());
    const attributes = new Map<string, string>();
    while (!scanner.accept("]")) {
      const name = keywordOf(scanner.word("']'"));
      attributes.set(name === "AS" ? "YIELD_DISTANCE_AS" : name, scanner.value("a value"));
    }
    this.#readAttributes(attributes);
    const explored = wholeNumberOf(attributes.get("EF_RUNTIME") ?? "0", "EF_RUNTIME");
    attributes.delete("EF_RUNTIME");
    if (!attributes.has("YIELD_DISTANCE_AS")) {
      attributes.set("YIELD_DISTANCE_AS", `__${this.#index.fields[query.field].name}_score`);
    }
    return { ...query, count, explored, distanceName: this.#distanceName(attributes) };
  }

  #withAttributes(query: Query | null): Query | null {
    if (this.#scanner.peek() !== "=") return query;
    const attributes = new Map<string, string>();
    this.#readAttributes(attributes);
    if (query?.kind === "vectorRange" && attributes.size > 0) {
      const distanceName = this.#distanceName(attributes);
      if (distanceName === null) return query;
      if (query.distanceName === null) return { ...query, distanceName };
      throw new SearchError("ERR a distance can have only one name");
    }
    for (const name of attributes.keys()) {
      if (name !== "WEIGHT") throw unsupported(`the query attribute ${quoted(name)}`);
    }
    return query;
  }

  /** Adds any attributes that follow, by their upper-case names. It does not consume the arrow of KNN. */
  #readAttributes(attributes: Map<string, string>): void {
    const scanner = this.#scanner;
    const start = scanner.at;
    if (!scanner.accept("=>") || !scanner.accept("{")) {
      scanner.at = start;
      return;
    }
    while (!scanner.accept("}")) {
      scanner.expect("$");
      const name = keywordOf(scanner.word("the name of an attribute"));
      scanner.expect(":");
      attributes.set(name, scanner.value("a value"));
      scanner.accept(";");
    }
  }

  /** Checks the attributes of a vector query, and registers the name that they give to its distance. */
  #distanceName(attributes: ReadonlyMap<string, string>): string | null {
    for (const attribute of attributes.keys()) {
      if (attribute === "YIELD_DISTANCE_AS" || IGNORED_VECTOR_ATTRIBUTES.has(attribute)) continue;
      throw unsupported(`the vector query attribute ${quoted(attribute)}`);
    }
    const name = attributes.get("YIELD_DISTANCE_AS");
    if (name === undefined) return null;
    if (this.#positions.has(name) || this.#distanceNames.has(name)) {
      throw new SearchError(`ERR ${quoted(name)} already names a field or another distance`);
    }
    this.#distanceNames.add(name);
    return name;
  }

  #counted(query: Query, terms = 1): Query {
    this.#termCount += terms;
    if (this.#termCount <= QUERY_TERMS_MAX) return query;
    throw new SearchError(`ERR a query can have at most ${QUERY_TERMS_MAX} terms`);
  }
}

function combined(kind: "and" | "or", parts: readonly (Query | null)[]): Query | null {
  const operands = parts.filter((part) => part !== null);
  return operands.length > 1 ? { kind, operands } : (operands.at(0) ?? null);
}

function anyOf(operands: readonly Query[]): Query {
  return combined("or", operands) ?? NOTHING;
}

function rangeOf(
  field: number,
  min: number,
  max: number,
  excludesMin = false,
  excludesMax = false,
): Query {
  return { kind: "range", field, min, max, excludesMin, excludesMax };
}

function matchOf(isOpenAtStart: boolean, isOpenAtEnd: boolean): TermMatch {
  if (isOpenAtStart) return isOpenAtEnd ? "infix" : "suffix";
  return isOpenAtEnd ? "prefix" : "exact";
}
