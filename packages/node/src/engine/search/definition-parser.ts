/**
 * Parses the arguments of FT.CREATE and FT.ALTER. The log and snapshots hold those arguments, so whatever a release has accepted must keep its
 * meaning, and accepting more needs a new feature level.
 */
import {
  ArgumentReader,
  keywordOf,
  quoted,
  SearchError,
  unsupported,
  checkLimit,
  unknownArgument,
} from "./argument-reader.ts";
import {
  LANGUAGES,
  type IndexDefinition,
  type IndexField,
  type VectorField,
} from "./index-definition.ts";
import { foldCase } from "./terms.ts";

/** The total size of the arguments, including those that FT.ALTER has added, counting one extra byte for each. */
export const DEFINITION_BYTES_MAX = 64 * 1024;
export const FIELDS_MAX = 256;
export const PREFIXES_MAX = 64;
const DIMENSIONS_MAX = 32_768;

type FieldTypes = readonly IndexField["type"][];
const FIELD_TYPES: FieldTypes = ["TAG", "TEXT", "NUMERIC", "GEO", "VECTOR"];
const LEGACY_FIELD_TYPES: FieldTypes = ["TAG", "TEXT", "NUMERIC", "VECTOR"];

const INDEX_FLAGS = new Set(["MAXTEXTFIELDS", "NOOFFSETS", "NOHL", "NOFIELDS", "NOFREQS"]);
const UNSUPPORTED_INDEX_OPTIONS = new Set([
  "FILTER",
  "LANGUAGE_FIELD",
  "PAYLOAD_FIELD",
  "TEMPORARY",
  "SKIPINITIALSCAN",
  "INDEXALL",
]);

const COMMON_OPTIONS = ["SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"];
const TERM_OPTIONS = [...COMMON_OPTIONS, "INDEXEMPTY", "WITHSUFFIXTRIE"];
const FIELD_OPTIONS: Readonly<Record<IndexField["type"], ReadonlySet<string>>> = {
  TAG: new Set([...TERM_OPTIONS, "SEPARATOR", "CASESENSITIVE"]),
  TEXT: new Set([...TERM_OPTIONS, "WEIGHT", "NOSTEM", "PHONETIC"]),
  NUMERIC: new Set(COMMON_OPTIONS),
  GEO: new Set(COMMON_OPTIONS),
  VECTOR: new Set(["INDEXMISSING"]),
};
const TUNING: Readonly<Record<VectorField["algorithm"], ReadonlySet<string>>> = {
  FLAT: new Set(["INITIAL_CAP", "BLOCK_SIZE"]),
  HNSW: new Set(["INITIAL_CAP", "BLOCK_SIZE", "M", "EF_CONSTRUCTION", "EF_RUNTIME", "EPSILON"]),
};

/**
 * `words` begin with the name of the index. With `isLegacy`, this accepts and refuses exactly what release 0.2.0 does. JSONPaths are not
 * checked here.
 * @throws SearchError
 */
export function parseDefinition(words: readonly string[], isLegacy = false): IndexDefinition {
  checkDefinitionBytes(wordBytes(words));
  const reader = new ArgumentReader(words);
  const name = reader.text("the index name");
  const index = { name, ...readIndexOptions(reader, isLegacy), fields: [] };
  return withFields(index, reader, isLegacy ? LEGACY_FIELD_TYPES : FIELD_TYPES);
}

/**
 * `words` follow SCHEMA ADD. They are parsed on their own, because the name of their first field could pass for an option of the
 * index's last one.
 * @throws SearchError
 */
export function withAddedFields(index: IndexDefinition, words: readonly string[]): IndexDefinition {
  return withFields(index, new ArgumentReader(words), FIELD_TYPES);
}

export function wordBytes(words: readonly string[]): number {
  return words.reduce((bytes, word) => bytes + word.length + 1, 0);
}

export function checkDefinitionBytes(bytes: number): void {
  checkLimit(bytes, "an index definition can have", DEFINITION_BYTES_MAX, "bytes");
}

function withFields(
  index: IndexDefinition,
  reader: ArgumentReader,
  types: FieldTypes,
): IndexDefinition {
  if (reader.isDone) throw new SearchError("ERR SCHEMA needs at least one field");
  const fields = new Map(index.fields.map((field) => [field.name, field]));
  while (!reader.isDone) {
    checkLimit(fields.size + 1, "an index can have", FIELDS_MAX, "fields");
    const field = readField(reader, index.keyType, types);
    if (fields.has(field.name)) {
      throw new SearchError(`ERR Duplicate field in schema - ${quoted(field.name)}`);
    }
    fields.set(field.name, field);
  }
  return { ...index, fields: [...fields.values()] };
}

function readIndexOptions(
  reader: ArgumentReader,
  isLegacy: boolean,
): Omit<IndexDefinition, "name" | "fields"> {
  let keyType: IndexDefinition["keyType"] = "HASH";
  let prefixes: readonly string[] = [];
  let defaultScore = 1;
  let stopWords: readonly string[] | null = null;
  let scoreField: string | null = null;
  let language = "english";
  const flags = new Set<string>();
  while (!reader.accept("SCHEMA")) {
    if (reader.isDone) throw new SearchError("ERR No schema found");
    const option = reader.keyword("FT.CREATE");
    if (option === "ON") keyType = readChoice(reader, option, ["HASH", "JSON"]);
    else if (option === "PREFIX") prefixes = reader.list(option);
    else if (option === "SCORE") defaultScore = reader.number(option);
    else if (option === "STOPWORDS") stopWords = reader.list(option).map(foldCase);
    else if (option === "SCORE_FIELD") scoreField = reader.text(option);
    else if (option === "LANGUAGE") language = readLanguage(reader, isLegacy);
    else if (UNSUPPORTED_INDEX_OPTIONS.has(option)) throw unsupported(`FT.CREATE ${option}`);
    else if (INDEX_FLAGS.has(option)) flags.add(option);
    else throw unknownArgument(option, "FT.CREATE");
  }
  if (defaultScore > 1) throw new SearchError("ERR SCORE must be between 0 and 1");
  checkLimit(prefixes.length, "an index can have", PREFIXES_MAX, "prefixes");
  return {
    keyType,
    prefixes: prefixes.length === 0 ? [""] : prefixes,
    defaultScore,
    stopWords,
    scoreField,
    language,
    options: [...flags],
    defaultDialect: isLegacy ? 2 : null,
    isStemmed: !isLegacy,
    isRanked: !isLegacy,
  };
}

/**
 * A legacy index (release 0.2.0) does not stem, so it accepts any language. Chinese is always refused, because Redis
 * also splits it into words differently.
 */
function readLanguage(reader: ArgumentReader, isLegacy: boolean): string {
  const given = reader.text("LANGUAGE");
  const keyword = keywordOf(given);
  if (keyword === "CHINESE") throw unsupported("LANGUAGE chinese");
  const language = isLegacy
    ? "english"
    : LANGUAGES.find((known) => known.toUpperCase() === keyword);
  if (language === undefined) throw new SearchError(`ERR Invalid language ${quoted(given)}`);
  return language;
}

function readField(
  reader: ArgumentReader,
  keyType: IndexDefinition["keyType"],
  types: FieldTypes,
): IndexField {
  const identifier = reader.text("SCHEMA");
  const name = reader.accept("AS") ? reader.text("AS") : identifier;
  const type = readChoice(reader, "field type", types);
  const vector = type === "VECTOR" ? readVectorOptions(reader) : null;
  const flags = new Set<string>();
  let separator = keyType === "HASH" ? "," : "";
  let weight = 1;
  while (FIELD_OPTIONS[type].has(reader.peek()) && !startsField(reader, types)) {
    const option = reader.keyword(type);
    if (option === "PHONETIC") throw unsupported(option);
    if (option === "WEIGHT") weight = reader.number(option);
    else if (option === "SEPARATOR") separator = readSeparator(reader);
    else flags.add(option);
  }
  const base = {
    identifier,
    name,
    isSortable: flags.has("SORTABLE"),
    isIndexed: !flags.has("NOINDEX"),
    indexesMissing: flags.has("INDEXMISSING"),
    hints: ["UNF", "WITHSUFFIXTRIE"].filter((flag) => flags.has(flag)),
  };
  if (vector !== null) return { ...base, type: "VECTOR", ...vector };
  const indexesEmpty = flags.has("INDEXEMPTY");
  if (type === "TAG") {
    return { ...base, type, separator, isCaseSensitive: flags.has("CASESENSITIVE"), indexesEmpty };
  }
  if (type === "TEXT") {
    return { ...base, type, weight, isUnstemmed: flags.has("NOSTEM"), indexesEmpty };
  }
  return { ...base, type: type === "GEO" ? type : "NUMERIC" };
}

/** Distinguishes a field named "weight" or "separator" from the option. */
function startsField(reader: ArgumentReader, types: FieldTypes): boolean {
  const second = reader.peek(1);
  const hasValue = ["WEIGHT", "SEPARATOR"].includes(reader.peek());
  return hasValue && (second === "AS" || types.some((type) => type === second));
}

function readSeparator(reader: ArgumentReader): string {
  const separator = reader.text("SEPARATOR");
  if (separator.length <= 1) return separator;
  throw new SearchError(`ERR SEPARATOR must be a single character, not ${quoted(separator)}`);
}

function readVectorOptions(
  outer: ArgumentReader,
): Pick<VectorField, "algorithm" | "dataType" | "dimensions" | "metric" | "tuning"> {
  const algorithm = readChoice(outer, "vector algorithm", ["FLAT", "HNSW"]);
  const reader = new ArgumentReader(outer.list(algorithm));
  let dataType: VectorField["dataType"] | undefined;
  let metric: VectorField["metric"] | undefined;
  let dimensions: number | undefined;
  const tuning: Record<string, number> = {};
  while (!reader.isDone) {
    const option = reader.keyword(algorithm);
    if (option === "TYPE") dataType = readChoice(reader, "vector TYPE", ["FLOAT32", "FLOAT64"]);
    else if (option === "DIM") dimensions = reader.wholeNumber(option);
    else if (option === "DISTANCE_METRIC") {
      metric = readChoice(reader, option, ["COSINE", "IP", "L2"]);
    } else if (TUNING[algorithm].has(option)) {
      const value = option === "EPSILON" ? reader.number(option) : reader.wholeNumber(option);
      tuning[option.toLowerCase()] = value;
    } else throw unknownArgument(option, algorithm);
  }
  if (dataType === undefined || dimensions === undefined || metric === undefined) {
    throw new SearchError("ERR a VECTOR field needs TYPE, DIM and DISTANCE_METRIC");
  }
  if (dimensions < 1 || dimensions > DIMENSIONS_MAX) {
    throw new SearchError(`ERR DIM must be between 1 and ${DIMENSIONS_MAX}`);
  }
  return { algorithm, dataType, dimensions, metric, tuning };
}

function readChoice<const Choice extends string>(
  reader: ArgumentReader,
  what: string,
  choices: readonly Choice[],
): Choice {
  const given = reader.keyword(what);
  const choice = choices.find((known) => known === given);
  if (choice !== undefined) return choice;
  throw new SearchError(
    `ERR ${what} ${quoted(given)} is not supported; use one of ${choices.join(", ")}`,
  );
}
