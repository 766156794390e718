/** Parses the arguments of FT.AGGREGATE that follow the index name. */
import {
  ArgumentReader,
  quoted,
  SearchError,
  unsupported,
  checkLimit,
  unknownArgument,
} from "../argument-reader.ts";
import type { IndexDefinition } from "../index-definition.ts";
import { MatchOptions } from "../search-parser.ts";
import type { MatchRequest } from "../query.ts";
import { RESULTS_MAX, type ParsedQuery } from "../query-parser.ts";
import {
  PLAIN_REDUCERS,
  Properties,
  SCORE_PROPERTY,
  PROPERTIES_MAX,
  type Plan,
  type PageStep,
  type Reduction,
  type SortKey,
  type Step,
} from "./plan.ts";
import { parseExpression, type Expression } from "./expression-parser.ts";
import { parameterIn } from "../query-terms.ts";

/** Each REDUCE counts as a step. */
export const STEPS_MAX = 1024;
/** Limits all expressions of a request together. */
export const EXPRESSION_BYTES_MAX = 256 * 1024;
/** Limits the name of a property, and a path in LOAD. */
export const NAME_BYTES_MAX = 4096;
export const SORT_KEYS_MAX = 8;
export const SAMPLE_SIZE_MAX = 1000;
/** The number of rows that SORTBY keeps without MAX or LIMIT, and that FT.HYBRID returns without LIMIT. */
const PAGE_DEFAULT = 10;

interface Scope {
  readonly properties: Properties;
  readonly parameters: ReadonlyMap<string, string>;
}

/**
 * Parses LOAD, GROUPBY, APPLY, FILTER, SORTBY and LIMIT, which FT.AGGREGATE and FT.HYBRID share.
 * Every method may throw `SearchError`.
 */
export class PipelineParser {
  hasLoad = false;
  /** Names are resolved after all arguments are read, because PARAMS and ADDSCORES may come last. */
  readonly #pending: ((scope: Scope) => void)[] = [];
  readonly #steps: Step[] = [];
  /** As in Redis, SORTBY and LIMIT form one step, at the place of the first, unless a GROUPBY lies between them. */
  #page: { -readonly [Name in keyof PageStep]: PageStep[Name] } | null = null;
  #stepCount = 0;
  #expressionBytes = 0;

  /** Consumes the values of `option` and returns true if it is a step. */
  read(option: string, reader: ArgumentReader): boolean {
    if (option === "LOAD") this.#readLoad(reader);
    else if (option === "GROUPBY") this.#readGroup(reader);
    else if (option === "APPLY") this.#readApply(reader);
    else if (option === "FILTER") this.#readFilter(reader);
    else if (option === "SORTBY") this.#readSort(reader);
    else if (option === "LIMIT") this.#readLimit(reader);
    else return false;
    this.#countStep();
    return true;
  }

  /** With `isPaged`, a pipeline without a final SORTBY or LIMIT yields the default number of rows. */
  finish(scope: Scope, isPaged: boolean): Plan {
    for (const resolve of this.#pending) resolve(scope);
    if (isPaged) this.#currentPage();
    const expressionBytes = this.#expressionBytes;
    return { ...scope.properties.finish(), steps: this.#steps, expressionBytes };
  }

  #readLoad(outer: ArgumentReader): void {
    this.hasLoad = true;
    if (outer.accept("*")) return void this.#pending.push(({ properties }) => properties.loadAll());
    const reader = new ArgumentReader(boundedList(outer, "LOAD", 3 * PROPERTIES_MAX));
    this.#pending.push(({ properties }) => {
      while (!reader.isDone) {
        const source = propertyName(reader.text("LOAD"));
        properties.load(source, readAlias(reader) ?? source);
      }
    });
  }

  #readGroup(reader: ArgumentReader): void {
    const names = boundedList(reader, "GROUPBY", PROPERTIES_MAX).map((word) => {
      if (word.startsWith("@")) return propertyName(word);
      throw new SearchError(`ERR a property of GROUPBY starts with @, unlike ${quoted(word)}`);
    });
    const reducers: { name: string; words: readonly string[]; alias: string }[] = [];
    while (reader.accept("REDUCE")) {
      this.#countStep();
      const name = reader.keyword("REDUCE");
      const words = boundedList(reader, `REDUCE ${quoted(name)}`, 4);
      reducers.push({ name, words, alias: readAlias(reader) ?? generatedAlias(name, words) });
    }
    this.#pending.push(({ properties }) => {
      const keys = names.map((name) => properties.read(name));
      const reductions = reducers.map(({ name, words }) => parseReduction(name, words, properties));
      properties.regroup();
      for (const name of names) properties.defineOnce(name);
      for (const { alias } of reducers) properties.defineOnce(alias);
      this.#steps.push({ kind: "group", keys, reductions });
      this.#page = null;
    });
  }

  #readApply(reader: ArgumentReader): void {
    const text = this.#expressionText(reader, "APPLY");
    const name = readAlias(reader) ?? boundedName(text);
    this.#pending.push((scope) => {
      const expression = expressionIn(scope, text);
      this.#steps.push({ kind: "apply", expression, slot: scope.properties.define(name) });
    });
  }

  #readFilter(reader: ArgumentReader): void {
    const text = this.#expressionText(reader, "FILTER");
    this.#pending.push((scope) =>
      this.#steps.push({ kind: "filter", expression: expressionIn(scope, text) }),
    );
  }

  #readSort(outer: ArgumentReader): void {
    const reader = new ArgumentReader(outer.list("SORTBY"));
    const keys: { name: string; isDescending: boolean }[] = [];
    while (!reader.isDone) {
      const word = reader.text("SORTBY");
      if (!word.startsWith("@")) {
        throw new SearchError(`ERR SORTBY expects @property, ASC or DESC, not ${quoted(word)}`);
      }
      checkLimit(
        keys.push({ name: propertyName(word), isDescending: readOrder(reader) }),
        "SORTBY can name",
        SORT_KEYS_MAX,
        "properties",
      );
    }
    const count = outer.accept("MAX") ? outer.wholeNumber("MAX") : 0;
    this.#pending.push(({ properties }) => {
      const page = this.#currentPage();
      if (page.keys.length > 0) {
        throw new SearchError("ERR Multiple SORTBY steps are not allowed; name all keys in one");
      }
      page.keys = keys.map(({ name, isDescending }) => ({
        slot: properties.read(name),
        isDescending,
      }));
      if (count > 0) this.#setPage(page.offset, count);
    });
  }

  #readLimit(reader: ArgumentReader): void {
    const offset = reader.wholeNumber("the offset of LIMIT");
    const count = reader.wholeNumber("the count of LIMIT");
    this.#pending.push(() => this.#setPage(offset, count));
  }

  #setPage(offset: number, count: number): void {
    Object.assign(this.#currentPage(), { offset, count });
    // Clients ask for "all rows" with a huge count, so only the offset is limited.
    if (offset <= RESULTS_MAX) return;
    throw new SearchError(`ERR the offset of LIMIT can be at most ${RESULTS_MAX}`);
  }

  #currentPage(): { keys: readonly SortKey[]; offset: number } {
    if (this.#page === null) {
      this.#page = { kind: "page", keys: [], offset: 0, count: PAGE_DEFAULT };
      this.#steps.push(this.#page);
    }
    return this.#page;
  }

  #expressionText(reader: ArgumentReader, option: string): string {
    const text = reader.text(option);
    this.#expressionBytes += text.length;
    if (this.#expressionBytes <= EXPRESSION_BYTES_MAX) return text;
    throw new SearchError(`ERR the expressions can have at most ${EXPRESSION_BYTES_MAX} bytes`);
  }

  #countStep(): void {
    checkLimit(++this.#stepCount, "a pipeline can have", STEPS_MAX, "steps and reducers");
  }
}

function expressionIn({ properties, parameters }: Scope, text: string): Expression {
  return parseExpression(text, {
    slotOf: (name) => properties.read(boundedName(name)),
    parameter: (name) => parameterIn(parameters, name),
  });
}

function parseReduction(name: string, words: readonly string[], properties: Properties): Reduction {
  const reader = new ArgumentReader(words);
  const slot = (): number => properties.read(propertyName(reader.text(name)));
  const plain = PLAIN_REDUCERS.find((known) => known === name);
  let reduction: Reduction;
  if (plain !== undefined) reduction = { name: plain, slot: slot() };
  else if (name === "COUNT") reduction = { name };
  else if (name === "QUANTILE") {
    reduction = { name, slot: slot(), quantile: reader.number(name) };
    if (reduction.quantile > 1) throw new SearchError("ERR QUANTILE must be between 0 and 1");
    // The result is exact, so the resolution of Redis's estimate has no use.
    if (!reader.isDone) reader.wholeNumber("the resolution of QUANTILE");
  } else if (name === "RANDOM_SAMPLE") {
    reduction = { name, slot: slot(), size: reader.wholeNumber(name) };
    checkLimit(reduction.size, "RANDOM_SAMPLE can take", SAMPLE_SIZE_MAX, "values");
  } else if (name === "FIRST_VALUE") {
    const value = slot();
    const by = reader.accept("BY") ? { slot: slot(), isDescending: readOrder(reader) } : null;
    reduction = { name, slot: value, by };
  } else throw new SearchError(`ERR No such reducer ${quoted(name)}`);
  if (reader.isDone) return reduction;
  throw unknownArgument(reader.text(name), name);
}

/** Returns true for a descending order. */
function readOrder(reader: ArgumentReader): boolean {
  return !reader.accept("ASC") && reader.accept("DESC");
}

function readAlias(reader: ArgumentReader): string | null {
  return reader.accept("AS") ? boundedName(reader.text("AS")) : null;
}

/** The name that Redis gives to a reducer without AS. */
function generatedAlias(name: string, words: readonly string[]): string {
  const alias = `__generated_alias${boundedName(name)}${words.map(propertyName).join(",")}`;
  return alias.replaceAll(/[A-Z]+/g, (run) => run.toLowerCase());
}

function propertyName(word: string): string {
  return boundedName(word.startsWith("@") ? word.slice(1) : word);
}

export function boundedName(name: string): string {
  if (name.length <= NAME_BYTES_MAX) return name;
  throw new SearchError(`ERR the name of a property can have at most ${NAME_BYTES_MAX} bytes`);
}

function boundedList(reader: ArgumentReader, what: string, countMax: number): readonly string[] {
  const words = reader.list(what);
  if (words.length <= countMax) return words;
  throw new SearchError(`ERR ${what} can have at most ${countMax} arguments`);
}

const UNSUPPORTED_OPTIONS = new Set(
  (
    "WITHSCHEMA WITHSCORES WITHSORTKEYS WITHPAYLOADS EXPLAINSCORE NOCONTENT RETURN PAYLOAD " +
    "SUMMARIZE HIGHLIGHT EXPANDER FORMAT"
  ).split(" "),
);

export interface ParsedAggregate {
  readonly request: MatchRequest;
  readonly query: ParsedQuery;
  /** A row starts with the distances of the query, followed by the score if the request has a scorer. */
  readonly plan: Plan;
  readonly hasCursor: boolean;
}

/** @throws SearchError */
export function parseAggregate(
  words: readonly string[],
  index: IndexDefinition,
  defaultDialect: number,
): ParsedAggregate {
  const reader = new ArgumentReader(words);
  const text = reader.text("the query");
  const options = new MatchOptions(index, defaultDialect);
  const pipeline = new PipelineParser();
  let hasScores = false;
  let hasCursor = false;
  while (!reader.isDone) {
    const option = reader.keyword("FT.AGGREGATE");
    // The total is always exact.
    if (option === "WITHCOUNT" || option === "WITHOUTCOUNT") continue;
    if (option === "ADDSCORES") hasScores = true;
    else if (option === "WITHCURSOR") {
      hasCursor = true;
      // The first batch holds all rows, so no cursor stays open.
      while (reader.accept("COUNT") || reader.accept("MAXIDLE")) reader.wholeNumber(option);
    } else if (UNSUPPORTED_OPTIONS.has(option)) throw unsupported(`FT.AGGREGATE ${option}`);
    else if (!pipeline.read(option, reader) && !options.read(option, reader))
      throw unknownArgument(option, "FT.AGGREGATE");
  }
  const { request, query } = options.parse("ft.aggregate", text, hasScores);
  const names = [...query.distanceNames, ...(hasScores ? [SCORE_PROPERTY] : [])];
  const yielded = names.map((name) => ({ name, isShown: true }));
  const properties = new Properties(index, options.dialect, yielded);
  const plan = pipeline.finish({ properties, parameters: options.parameters }, false);
  return { request, query, plan, hasCursor };
}
