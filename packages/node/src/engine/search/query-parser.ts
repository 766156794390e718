/**
 * Parses the operators of a query. Dialect 2 has this grammar:
 *
 *   query      = union ["=>" "[" "KNN" count "@" field $vector {name value} "]" [attributes]]
 *   union      = all {"|" all}
 *   all        = clause {clause}
 *   clause     = ("-" | "~") clause | primary [attributes]
 *   primary    = "*" | "(" union ")" | text | "ismissing(@" field ")" | "@" field comparison number
 *              | "@" field {"|" field} ":" clause | "@" field ":" ("{" tags "}" | "[" range "]")
 *   attributes = "=>" "{" {"$" name ":" value [";"]} "}"
 *
 * Dialect 1 has no parameters, vectors, comparisons or single quotes, and binds differently:
 *
 *   query      = "*" | sequence
 *   sequence   = choice {choice}
 *   choice     = clause {"|" clause}
 *   clause     = "-" sequence | "~" sequence | primary [attributes]
 *   primary    = "(" sequence ")" | word {word} | text | "@" field {"|" field} ":" choice | tags and ranges as above
 *
 * There, the sequence after "-" ends before the next "-", "~" or phrase, and that after "~" before the next "~".
 * As in Redis, a stop word drops out of the query, which null stands for.
 */
import {
  keywordOf,
  numberOf,
  wholeNumberOf,
  quoted,
  SearchError,
  unsupported,
  checkLimit,
} from "./argument-reader.ts";
import type { IndexDefinition } from "./index-definition.ts";
import type { NearestQuery, Query, TextFields } from "./query.ts";
import {
  FIELD_NAME,
  WORD,
  ALL,
  fieldNamed,
  fieldOfType,
  NEGATIVE_NUMBER,
  NOTHING,
  QueryTerms,
  type QueryOptions,
} from "./query-terms.ts";
import { TYPOGRAPHIC } from "./terms.ts";

/** The most brackets, negations and field names around a clause. */
export const QUERY_DEPTH_MAX = 256;
/** Limits KNN, and the offset and count of LIMIT together. */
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

/** Whitespace, and punctuation without a meaning in queries. */
const SEPARATOR = `[^\\w\\u0080-\\u00ff\\\\"'$%()*:;=@[\\]{|}~-]|=(?!>)|${TYPOGRAPHIC}`;
const SEPARATORS_1 = new RegExp(`(?:${SEPARATOR}|')+`, "y");
/** An apostrophe after a word does not open a quote. */
const SEPARATORS_2 = new RegExp(`(?:${SEPARATOR}|(?<=[\\w\\u0080-\\u00ff])')+`, "y");
const IS_MISSING = /ismissing\s*\(\s*(?=@)/iy;
const VECTOR_RANGE = /vector_range\b/iy;
const TAG_SETS = /\((?=\{)/y;
const COMPARISON = /[=!]=|[<>]=?/y;
/** These attributes only tune Redis's approximate search, or weight a vector clause, which adds nothing to a score. */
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
  options: QueryOptions,
): ParsedQuery {
  if (options.dialect !== 1) return new QueryParser(text, index, options).parse();
  try {
    return new QueryParser(text, index, { ...options, parameters: new Map() }).parse();
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
  }
  // If the query is invalid in both dialects, the error of dialect 2 names the real cause.
  const query = new QueryParser(text, index, { ...options, dialect: 2 }).parse();
  if (options.isDefaultDialect === true) return query;
  throw new SearchError("ERR Syntax error: this query needs DIALECT 2");
}

class QueryParser extends QueryTerms {
  readonly #options: QueryOptions;
  readonly #distanceNames = new Set<string>();
  /** The fields that INFIELDS and every enclosing `@field:` have in common. */
  #scope: TextFields;
  #isInField = false;
  #depth = 0;

  constructor(text: string, index: IndexDefinition, options: QueryOptions) {
    super(text, index, options);
    this.#options = options;
    this.#scope = options.fields ?? null;
  }

  parse(): ParsedQuery {
    const filter = this.#next() === "" ? null : this.#expression();
    const nearest = this.accept("=>") ? this.#nearest() : null;
    if (this.peek() !== "") throw this.error("expected the end of the query");
    return {
      filter: filter ?? (nearest === null ? NOTHING : ALL),
      nearest,
      distanceNames: [...this.#distanceNames],
      termCount: this.count,
      bytes: this.bytes,
    };
  }

  /** Returns the first character after the separators. */
  #next(): string {
    this.match(this.isDialect1 ? SEPARATORS_1 : SEPARATORS_2);
    return this.peek();
  }

  /** Like `#next`, but a minus sign that starts a number counts as a digit. */
  #nextOperator(): string {
    const next = this.#next();
    return next === "-" && this.sees(NEGATIVE_NUMBER) ? "0" : next;
  }

  #expression(): Query | null {
    return this.isDialect1 ? this.#intersection("") : this.#union();
  }

  #union(): Query | null {
    const operands: (Query | null)[] = [];
    do operands.push(this.isDialect1 ? this.#clause() : this.#intersection(""));
    while (this.#next() === "|" && this.accept("|"));
    return this.#combined("or", operands);
  }

  /** `ends` holds further characters before which the intersection ends. */
  #intersection(ends: string): Query | null {
    const operands: (Query | null)[] = [];
    do operands.push(this.isDialect1 ? this.#union() : this.#clause());
    while (!`|)=${ends}`.includes(this.#nextOperator()));
    return this.#combined("and", operands);
  }

  #combined(kind: "and" | "or", parts: readonly (Query | null)[]): Query | null {
    const operands = parts.filter((part) => part !== null);
    if (operands.length < 2) return operands.at(0) ?? null;
    const { proximity } = this.#options;
    return kind === "and" && proximity ? { kind, operands, proximity } : { kind, operands };
  }

  #clause(): Query | null {
    checkLimit(++this.#depth, "a query can be nested", QUERY_DEPTH_MAX, "levels deep");
    const operator = this.#nextOperator();
    let query: Query | null;
    if (operator === "-" || operator === "~") {
      this.at++;
      const ends = operator === "-" ? '-~"' : "~";
      const operand = this.isDialect1 ? this.#intersection(ends) : this.#clause();
      query = operand && { kind: operator === "-" ? "not" : "optional", operand };
    } else query = this.#withAttributes(this.#primary());
    this.#depth--;
    return query;
  }

  #primary(): Query | null {
    const first = this.#next();
    if (this.accept("(")) {
      const inner = this.#expression();
      this.expect(")");
      return inner;
    }
    const isMissing = this.match(IS_MISSING) !== null;
    if (!isMissing && first !== "@") return this.#text();
    if (this.#isInField && !this.isDialect1) {
      throw this.error("a field cannot be named inside another field");
    }
    this.expect("@");
    const field = this.#field();
    return isMissing ? this.#missing(field) : this.#fieldClause(field);
  }

  /** In dialect 1, adjacent words form one clause. A stop word ends that clause unless two words precede it. */
  #text(): Query | null {
    const fields = this.index.options.includes("NOFIELDS") ? null : this.#scope;
    const isList = this.isDialect1 && this.#seesPlainWord();
    const words = [this.text(fields)];
    if (!isList || words[0] === null) return words[0];
    while (this.#seesPlainWord()) {
      const start = this.at;
      const word = this.text(fields);
      if (word === null && words.length === 1) {
        this.at = start;
        break;
      }
      words.push(word);
    }
    return this.#combined("and", words);
  }

  #seesPlainWord(): boolean {
    this.#next();
    const start = this.at;
    const isWord = (this.match(NEGATIVE_NUMBER) ?? this.match(WORD)) !== null;
    const isPlain = isWord && !this.acceptAdjacent("*");
    this.at = start;
    return isPlain;
  }

  #missing(field: number): Query {
    this.requireDialect2();
    const { indexesMissing, name } = this.index.fields[field];
    if (!indexesMissing) {
      throw new SearchError(`ERR ismissing needs INDEXMISSING on the field ${quoted(name)}`);
    }
    this.expect(")");
    return this.counted({ kind: "missing", field });
  }

  #fieldClause(field: number): Query | null {
    this.peek();
    const comparison = this.match(COMPARISON);
    if (comparison !== null) return this.comparison(field, comparison);
    const fields = new Set([field]);
    while (this.accept("|")) fields.add(this.#field());
    this.expect(":");
    if (fields.size === 1 && this.accept("{")) {
      const tags = this.tags(field);
      // In dialect 1, Redis expects a further tag after this bar.
      if (this.peek() === "|") this.requireDialect2();
      return tags;
    }
    if (fields.size === 1 && this.match(TAG_SETS) !== null) return this.#tagSets(field);
    if (fields.size === 1 && this.accept("[")) {
      this.peek();
      const range = this.match(VECTOR_RANGE) ? this.#vectorRange(field) : this.range(field);
      this.expect("]");
      return this.counted(range);
    }
    for (const position of fields) fieldOfType(this.index, position, "TEXT");
    const [outer, wasInField] = [this.#scope, this.#isInField];
    this.#scope = outer?.filter((position) => fields.has(position)) ?? [...fields];
    this.#isInField = true;
    const query = this.isDialect1 ? this.#union() : this.#clause();
    [this.#scope, this.#isInField] = [outer, wasInField];
    return query;
  }

  /** Reads the rest of `({a}|{b})`. Redis refuses this form, which LangChain.js sends for a list of tags. */
  #tagSets(field: number): Query | null {
    const operands: Query[] = [];
    do {
      this.expect("{");
      operands.push(this.tags(field));
    } while (this.accept("|"));
    this.expect(")");
    return this.#combined("or", operands);
  }

  #field(): number {
    return fieldNamed(this.index, this.word("the name of a field", FIELD_NAME));
  }

  #vectorRange(field: number): Query {
    const radius = this.number();
    if (radius < 0) throw new SearchError("ERR the radius of VECTOR_RANGE must not be negative");
    return { kind: "vectorRange", radius, ...this.vector(field) };
  }

  #nearest(): NearestQuery {
    this.expect("[");
    if (keywordOf(this.word("KNN")) !== "KNN") throw this.error("expected KNN");
    const count = wholeNumberOf(this.value("the count of KNN"), "the count of KNN");
    checkLimit(count, "KNN can find", RESULTS_MAX, "results");
    this.expect("@");
    const query = this.vector(this.#field());
    const attributes = new Map<string, string>();
    while (!this.accept("]")) {
      const name = keywordOf(this.word("']'"));
      attributes.set(name === "AS" ? "YIELD_DISTANCE_AS" : name, this.value("a value"));
    }
    this.#readAttributes(attributes);
    const explored = wholeNumberOf(attributes.get("EF_RUNTIME") ?? "0", "EF_RUNTIME");
    attributes.delete("EF_RUNTIME");
    if (!attributes.has("YIELD_DISTANCE_AS")) {
      attributes.set("YIELD_DISTANCE_AS", `__${this.index.fields[query.field].name}_score`);
    }
    return { ...query, count, explored, distanceName: this.#distanceName(attributes) };
  }

  #withAttributes(given: Query | null): Query | null {
    if (this.#next() !== "=") return given;
    const attributes = new Map<string, string>();
    this.#readAttributes(attributes);
    if (given?.kind === "vectorRange" && attributes.size > 0) {
      const distanceName = this.#distanceName(attributes);
      if (distanceName === null) return given;
      if (given.distanceName === null) return { ...given, distanceName };
      throw new SearchError("ERR a distance can have only one name");
    }
    let query = given;
    let weight = 1;
    for (const [name, value] of attributes) {
      if (name === "WEIGHT") weight = numberOf(value);
      else if (name === "SLOP" || name === "INORDER") query = withProximity(query, name, value);
      else if (name !== "PHONETIC" || isTrue(name, value)) {
        throw unsupported(`the query attribute ${quoted(name)}`);
      }
    }
    if (!(weight >= 0 && weight < Infinity)) {
      throw new SearchError("ERR $weight must be a non-negative number");
    }
    return query === null || weight === 1 ? query : { kind: "weighted", operand: query, weight };
  }

  /** Adds the attributes that follow, by their uppercase names. It does not consume the arrow of KNN. */
  #readAttributes(attributes: Map<string, string>): void {
    const start = this.at;
    if (!this.accept("=>") || !this.accept("{")) {
      this.at = start;
      return;
    }
    while (!this.accept("}")) {
      this.expect("$");
      const name = keywordOf(this.word("the name of an attribute"));
      this.expect(":");
      attributes.set(name, this.value("a value"));
      this.accept(";");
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
    if (this.index.fields.some((field) => field.name === name) || this.#distanceNames.has(name)) {
      throw new SearchError(`ERR ${quoted(name)} already names a field or another distance`);
    }
    this.#distanceNames.add(name);
    return name;
  }
}

/** Parses the value of SLOP. A negative one sets no limit. @throws SearchError */
export function slopOf(text: string): number {
  return /^-\d+$/.test(text) ? Infinity : wholeNumberOf(text, "SLOP");
}

/** A proximity constrains only the operands of an intersection. */
function withProximity(query: Query | null, name: string, value: string): Query | null {
  const change = name === "SLOP" ? { slop: slopOf(value) } : { isInOrder: isTrue(name, value) };
  if (query?.kind !== "and") return query;
  return {
    ...query,
    proximity: { slop: Infinity, isInOrder: false, ...query.proximity, ...change },
  };
}

function isTrue(name: string, value: string): boolean {
  if (/^(?:true|false|1|0)$/i.test(value)) return /^[t1]/i.test(value);
  throw new SearchError(`ERR $${name.toLowerCase()} must be true or false, not ${quoted(value)}`);
}
