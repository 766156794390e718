/** Turns an FT.INFO reply of RediSearch 2, Redis 8, valkey-search or Ferrite into the arguments of FT.CREATE. */
import { readFields, texts, type Fields, type RespValue } from "../../connection/resp-value.ts";

/** The reply has something that FT.CREATE cannot express. The message names it. */
export class UnknownDefinition extends Error {}

const INDEX_OPTIONS: ReadonlyMap<string, string> = new Map([
  ["filter", "FILTER"],
  ["default_language", "LANGUAGE"],
  ["language_field", "LANGUAGE_FIELD"],
  ["score_field", "SCORE_FIELD"],
  ["payload_field", "PAYLOAD_FIELD"],
  ["indexes_all", "INDEXALL"],
]);
/** Servers report these for an index that was created without the option. */
const INDEX_DEFAULTS: ReadonlyMap<string, readonly string[]> = new Map([
  ["default_language", ["english"]],
  ["language_field", ["__language"]],
  ["score_field", ["__score", ""]],
  ["payload_field", ["__payload"]],
  ["indexes_all", ["false"]],
]);
/** The defaults of valkey-search's options that Ferrite lacks. */
const TEXT_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ["min_stem_size", "4"],
  ["punctuation", ",.<>{}[]\"':;!@#$%^&*()-+=~/\\|?"],
]);

/** In the order that FT.CREATE expects. */
const FIELD_FLAGS = [
  "CASESENSITIVE",
  "NOSTEM",
  "WITHSUFFIXTRIE",
  "INDEXEMPTY",
  "INDEXMISSING",
  "SORTABLE",
  "UNF",
  "NOINDEX",
];
const VECTOR_OPTIONS = [
  "TYPE",
  "DIM",
  "DISTANCE_METRIC",
  "INITIAL_CAP",
  "BLOCK_SIZE",
  "M",
  "EF_CONSTRUCTION",
  "EF_RUNTIME",
  "EPSILON",
];
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ["NO_STEM", "NOSTEM"],
  ["WITH_SUFFIX_TRIE", "WITHSUFFIXTRIE"],
  ["DIMENSIONS", "DIM"],
  ["DATA_TYPE", "VECTOR_TYPE"],
  ["NAME", "ALGORITHM"],
]);
const FIELD_STATISTICS = new Set(["SIZE", "CAPACITY", "USER_INDEXED_MEMORY"]);

type List = readonly RespValue[];

/** Returns the arguments after the index's name. The reply must be decoded as UTF-8. @throws UnknownDefinition */
export function definitionWords(reply: RespValue): readonly string[] {
  const info = readFields(reply);
  const definition = readFields(info?.get("index_definition") ?? null);
  const attributes = info?.get("attributes");
  if (info === null || definition === null || !Array.isArray(attributes)) {
    throw new UnknownDefinition("the reply to FT.INFO has an unknown format");
  }
  const words = [
    ...ruleWords(definition),
    ...textWords(info),
    "SCHEMA",
    ...(attributes as readonly List[]).flatMap(fieldWords),
  ];
  if (words.some((word) => word.includes("\uFFFD"))) {
    throw new UnknownDefinition("the definition contains bytes that are not UTF-8");
  }
  return words;
}

function ruleWords(definition: Fields): readonly string[] {
  const prefixes = texts(definition, "prefixes");
  const words = ["ON", wordOf(definition.get("key_type"))];
  if (prefixes.length > 0) words.push("PREFIX", String(prefixes.length), ...prefixes);
  // RediSearch omits a score of 0.
  words.push("SCORE", String(Number(wordOf(definition.get("default_score") ?? 0))));
  for (const [name, value] of definition) {
    if (["key_type", "prefixes", "default_score"].includes(name)) continue;
    const option = INDEX_OPTIONS.get(name);
    if (option === undefined) throw new UnknownDefinition(`it has the unknown option ${name}`);
    const word = wordOf(value);
    if (INDEX_DEFAULTS.get(name)?.includes(word) !== true) words.push(option, word);
  }
  return words;
}

function textWords(info: Fields): readonly string[] {
  for (const [name, usual] of TEXT_DEFAULTS) {
    if (wordOf(info.get(name) ?? usual) === usual) continue;
    throw new UnknownDefinition(`Ferrite does not support its setting of ${name}`);
  }
  const words = [...texts(info, "index_options")];
  if (info.get("with_offsets") === "0") words.push("NOOFFSETS");
  const language = wordOf(info.get("language") ?? "english");
  if (language !== "english") words.push("LANGUAGE", language);
  const list = ["stopwords_list", "stop_words"].find((name) => info.has(name));
  if (list === undefined) return words;
  const stopWords = texts(info, list).toSorted();
  return [...words, "STOPWORDS", String(stopWords.length), ...stopWords];
}

function fieldWords(attribute: List): readonly string[] {
  const facts = readAttribute(attribute);
  const take = (name: string): string | undefined => {
    const value = facts.get(name);
    facts.delete(name);
    return value;
  };
  const option = (name: string, fact = name): readonly string[] => {
    const value = take(fact);
    // A tag field of a JSON index has no separator by default.
    if (value === undefined || value === "") return [];
    return [name, name === "WEIGHT" ? String(Number(value)) : value];
  };
  const [identifier, name, type] = ["IDENTIFIER", "ATTRIBUTE", "TYPE"].map(take);
  if (identifier === undefined || name === undefined || type === undefined) {
    throw new UnknownDefinition("FT.INFO describes a field in an unknown format");
  }
  const words = [identifier, "AS", name, type, ...option("WEIGHT"), ...option("SEPARATOR")];
  if (type === "VECTOR") {
    const algorithm = take("ALGORITHM");
    if (algorithm === undefined) {
      throw new UnknownDefinition(`the source does not report the vector options of ${name}`);
    }
    const options = VECTOR_OPTIONS.flatMap((each) =>
      option(each, each === "TYPE" ? "VECTOR_TYPE" : each),
    );
    words.push(algorithm, String(options.length), ...options);
  }
  words.push(...FIELD_FLAGS.filter((flag) => take(flag) === "1"));
  const unknown = [...facts.keys()].find((fact) => !FIELD_STATISTICS.has(fact));
  if (unknown === undefined) return words;
  throw new UnknownDefinition(`Ferrite does not support ${unknown} of the ${type} field ${name}`);
}

/** Flattens nested lists. RediSearch lists the flags that are set, and valkey-search gives each flag a 0 or a 1. */
function readAttribute(list: List, facts = new Map<string, string>()): Map<string, string> {
  for (let at = 0; at < list.length; at++) {
    const given = wordOf(list[at]).toUpperCase();
    const name = SYNONYMS.get(given) ?? given;
    const next = list.at(at + 1);
    const isBare = FIELD_FLAGS.includes(name) && next !== "0" && next !== "1";
    if (isBare || next === undefined) {
      facts.set(name, "1");
      continue;
    }
    if (Array.isArray(next)) readAttribute(next as List, facts);
    else facts.set(name, wordOf(next));
    at++;
  }
  return facts;
}

function wordOf(value: RespValue | undefined): string {
  if (typeof value === "string" || typeof value === "number") return String(value);
  throw new UnknownDefinition("the reply to FT.INFO has an unknown format");
}
