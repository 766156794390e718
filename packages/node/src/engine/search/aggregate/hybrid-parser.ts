/** Parses the arguments of FT.HYBRID that follow the index name. */
import {
  ArgumentReader,
  numberOf,
  wholeNumberOf,
  quoted,
  SearchError,
  unsupported,
  unknownArgument,
} from "../argument-reader.ts";
import type { DistanceMetric, IndexDefinition } from "../index-definition.ts";
import { MatchOptions } from "../search-parser.ts";
import type { Query, SearchRequest } from "../query.ts";
import { RESULTS_MAX, type ParsedQuery } from "../query-parser.ts";
import { fieldNamed, fieldOfType, queryVector, parameterIn } from "../query-terms.ts";
import { boundedName, PipelineParser } from "./aggregate-parser.ts";
import { KEY_PROPERTY, Properties, SCORE_PROPERTY, type Plan } from "./plan.ts";

const COMMAND = "ft.hybrid";
const YIELD = "YIELD_SCORE_AS";
const DEFAULTS = { K: "10", WINDOW: "20", CONSTANT: "60", ALPHA: "0.3", BETA: "0.7" };
const UNSUPPORTED_OPTIONS = new Set(["WITHCURSOR", "EXPLAINSCORE", "DIALECT", "FORMAT"]);

/** Internal names. They are outside latin1, so no name from a client can equal them. */
export const HYBRID_DISTANCE = "\u0100";
const UNNAMED_SCORES = ["\u0101", "\u0102"];

export type Fusion =
  | { readonly method: "RRF"; readonly constant: number }
  | { readonly method: "LINEAR"; readonly weights: readonly [text: number, vector: number] };

export interface ParsedHybrid {
  /** The text search and the vector search. Each yields its best matches first. */
  readonly requests: readonly [text: SearchRequest, vector: SearchRequest];
  readonly queries: readonly ParsedQuery[];
  readonly metric: DistanceMetric;
  readonly fusion: Fusion;
  /** A row starts with the scores of the two searches and the combined score. */
  readonly plan: Plan;
}

/** The names and values of a clause. */
type Settings = Map<string, string>;

interface VectorClause {
  readonly field: string;
  readonly vector: string;
  readonly isRange: boolean;
  readonly settings: Settings;
  readonly filter: string;
}

/** @throws SearchError */
export function parseHybrid(
  words: readonly string[],
  index: IndexDefinition,
  defaultDialect: number,
): ParsedHybrid {
  const reader = new ArgumentReader(words);
  const options = new MatchOptions(index, Math.max(defaultDialect, 2));
  // Later versions of Redis allow the number of searches here.
  reader.accept("2");
  expect(reader, "SEARCH");
  const text = reader.text("SEARCH");
  const search: Settings = new Map();
  do readYield(reader, search);
  while (reader.accept("SCORER") && options.read("SCORER", reader));
  expect(reader, "VSIM");
  const clause = readVectorClause(reader);
  const pipeline = new PipelineParser();
  let combine: { readonly isLinear: boolean; readonly settings: Settings } | undefined;
  while (!reader.isDone) {
    const option = reader.keyword("FT.HYBRID");
    if (option === "COMBINE" && combine === undefined) combine = readCombine(reader);
    else if (option === "PARAMS" || option === "TIMEOUT") options.read(option, reader);
    else if (UNSUPPORTED_OPTIONS.has(option)) throw unsupported(`FT.HYBRID ${option}`);
    // NOSORT allows any order, and so also the usual one.
    else if (option !== "NOSORT" && !pipeline.read(option, reader))
      throw unknownArgument(option, "FT.HYBRID");
  }
  const settings: Settings = combine?.settings ?? new Map();
  const window = countIn(settings, "WINDOW");
  const [matched, filtered] = [text, clause.filter].map((query, at) => {
    const parsed = options.parse(COMMAND, query, at === 0);
    if (parsed.request.nearest === null && !hasVectors(parsed.request.filter)) return parsed;
    throw new SearchError("ERR a vector query is not allowed in SEARCH or in the FILTER of VSIM");
  });
  const page = { order: null, offset: 0, limit: window };
  const nearest = vectorSearch(clause, { ...filtered.request, ...page }, index, options.parameters);
  const scoreName = settings.get(YIELD);
  const properties = new Properties(index, options.dialect, [
    ...[search, clause.settings].map((given, at) => ({
      name: boundedName(given.get(YIELD) ?? UNNAMED_SCORES[at]),
      isShown: given.has(YIELD),
    })),
    { name: boundedName(scoreName ?? SCORE_PROPERTY), isShown: scoreName !== undefined },
  ]);
  if (!pipeline.hasLoad) {
    properties.load(KEY_PROPERTY, KEY_PROPERTY);
    if (scoreName === undefined) properties.load(SCORE_PROPERTY, SCORE_PROPERTY);
  }
  return {
    requests: [{ ...matched.request, ...page }, nearest.request],
    queries: [matched.query, filtered.query],
    metric: nearest.metric,
    fusion: fusionOf(combine?.isLinear === true, settings),
    plan: pipeline.finish({ properties, parameters: options.parameters }, true),
  };
}

function readVectorClause(reader: ArgumentReader): VectorClause {
  const [field, vector] = [reader.text("VSIM"), reader.text("VSIM")];
  if (!field.startsWith("@")) throw new SearchError("ERR the field of VSIM must start with @");
  const isRange = reader.accept("RANGE");
  let settings: Settings = new Map();
  if (isRange) settings = readSettings(reader, "RANGE", ["RADIUS", "EPSILON"]);
  else if (reader.accept("KNN")) {
    settings = readSettings(reader, "KNN", ["K", "EF_RUNTIME", "SHARD_K_RATIO"]);
  }
  readYield(reader, settings);
  const filter = reader.accept("FILTER") ? readFilter(reader) : "*";
  readYield(reader, settings);
  return { field: field.slice(1), vector, isRange, settings, filter };
}

/** The query may stand alone, or in a list with options that only tune how Redis searches. */
function readFilter(outer: ArgumentReader): string {
  const isList = /^\d+$/.test(outer.peek());
  const reader = isList ? new ArgumentReader(outer.list("FILTER")) : outer;
  const filter = reader.text("FILTER");
  while (reader.accept("POLICY") || reader.accept("BATCH_SIZE")) reader.text("FILTER");
  if (!isList || reader.isDone) return filter;
  throw unknownArgument(reader.peek(), "FILTER");
}

function readCombine(reader: ArgumentReader): { isLinear: boolean; settings: Settings } {
  const method = reader.keyword("COMBINE");
  const isLinear = method === "LINEAR";
  if (!isLinear && method !== "RRF") {
    throw new SearchError(`ERR Unknown COMBINE method ${quoted(method)}; use RRF or LINEAR`);
  }
  const names = isLinear ? ["ALPHA", "BETA"] : ["CONSTANT"];
  const settings = readSettings(reader, method, ["WINDOW", ...names]);
  readYield(reader, settings);
  return { isLinear, settings };
}

function fusionOf(isLinear: boolean, settings: Settings): Fusion {
  const number = (name: "CONSTANT" | "ALPHA" | "BETA"): number => {
    const text = settings.get(name) ?? DEFAULTS[name];
    const value = numberOf(text);
    if (Number.isFinite(value) && (value >= 0 || name !== "CONSTANT")) return value;
    throw new SearchError(`ERR ${quoted(text)} is not a valid ${name}`);
  };
  if (!isLinear) return { method: "RRF", constant: number("CONSTANT") };
  if (settings.has("ALPHA") !== settings.has("BETA")) {
    throw new SearchError("ERR LINEAR needs both ALPHA and BETA, or neither");
  }
  return { method: "LINEAR", weights: [number("ALPHA"), number("BETA")] };
}

function vectorSearch(
  { settings, isRange, ...clause }: VectorClause,
  filtered: SearchRequest,
  index: IndexDefinition,
  parameters: ReadonlyMap<string, string>,
): { request: SearchRequest; metric: DistanceMetric } {
  const field = fieldNamed(index, clause.field);
  const definition = fieldOfType(index, field, "VECTOR");
  const { dimensions, dataType, metric } = definition;
  // Redis 8.4 also takes the vector itself, which may start with a dollar sign by chance.
  const isBlob = clause.vector.length === dimensions * (dataType === "FLOAT32" ? 4 : 8);
  const parameter = clause.vector.slice(1);
  const isNamed = clause.vector.startsWith("$") && (parameters.has(parameter) || !isBlob);
  const blob = isNamed ? parameterIn(parameters, parameter) : clause.vector;
  const vector = queryVector(blob, definition);
  const query = { field, vector, distanceName: HYBRID_DISTANCE };
  if (isRange) {
    const radius = numberOf(settings.get("RADIUS") ?? "");
    if (!(radius >= 0)) throw new SearchError("ERR RANGE needs a non-negative RADIUS");
    const operands: Query[] = [filtered.filter, { kind: "vectorRange", radius, ...query }];
    const order = { by: HYBRID_DISTANCE, isDescending: false };
    return { request: { ...filtered, filter: { kind: "and", operands }, order }, metric };
  }
  const count = Math.min(countIn(settings, "K"), filtered.limit);
  const explored = wholeNumberOf(settings.get("EF_RUNTIME") ?? "0", "EF_RUNTIME");
  return { request: { ...filtered, nearest: { ...query, count, explored }, limit: count }, metric };
}

/** Reads a count and that many names and values. */
function readSettings(outer: ArgumentReader, clause: string, names: readonly string[]): Settings {
  const reader = new ArgumentReader(outer.list(clause));
  const settings: Settings = new Map();
  while (!reader.isDone) {
    const name = reader.keyword(clause);
    if (name !== YIELD && !names.includes(name)) throw unknownArgument(name, clause);
    setOnce(settings, name, reader);
  }
  return settings;
}

function readYield(reader: ArgumentReader, settings: Settings): void {
  while (reader.accept(YIELD)) setOnce(settings, YIELD, reader);
}

function setOnce(settings: Settings, name: string, reader: ArgumentReader): void {
  if (settings.has(name)) throw new SearchError(`ERR ${name} specified more than once`);
  settings.set(name, reader.text(name));
}

function countIn(settings: Settings, name: "K" | "WINDOW"): number {
  const count = wholeNumberOf(settings.get(name) ?? DEFAULTS[name], name);
  if (count >= 1 && count <= RESULTS_MAX) return count;
  throw new SearchError(`ERR ${name} must be between 1 and ${RESULTS_MAX}`);
}

function expect(reader: ArgumentReader, keyword: string): void {
  if (reader.accept(keyword)) return;
  throw new SearchError(`ERR FT.HYBRID expects ${keyword}, not ${quoted(reader.peek())}`);
}

function hasVectors(query: Query): boolean {
  if ("operands" in query) return query.operands.some(hasVectors);
  return "operand" in query ? hasVectors(query.operand) : query.kind === "vectorRange";
}
