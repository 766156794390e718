/** Makes the cluster's search indexes and aliases match those of the source. */
import { isDeepStrictEqual } from "node:util";
import type { Requester } from "../../connection/node-session.ts";
import { readFields, RespError, type RespValue, type Fields } from "../../connection/resp-value.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";
import type { ImportReport } from "../import-report.ts";
import type { OnConflict } from "../key-request.ts";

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

/**
 * Turns an FT.INFO reply of RediSearch 2, Redis 8, valkey-search or Ferrite into the arguments of FT.CREATE. Returns the arguments
 * after the index's name. The reply must be decoded as UTF-8. @throws UnknownDefinition
 */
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
  const prefixes = definition.texts("prefixes");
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
  const words = [...info.texts("index_options")];
  if (info.get("with_offsets") === "0") words.push("NOOFFSETS");
  const language = wordOf(info.get("language") ?? "english");
  if (language !== "english") words.push("LANGUAGE", language);
  const list = ["stopwords_list", "stop_words"].find((name) => info.has(name));
  if (list === undefined) return words;
  const stopWords = info.texts(list).toSorted();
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

const NO_ALIAS_LIST =
  "the source cannot list the aliases of its search indexes; name each one with --index-alias";
const CONFLICT =
  "the cluster has a different index of that name (`--on-conflict replace` overwrites it)";

export interface IndexCopierOptions {
  /** Both sessions must decode strings as UTF-8, because FT.INFO mixes simple and bulk strings. */
  readonly source: Requester;
  readonly cluster: Requester;
  readonly report: ImportReport;
  readonly onConflict: OnConflict;
  /** The aliases that the user has named. */
  readonly aliases: readonly string[];
  readonly notify: (text: string) => void;
}

export class IndexCopier {
  /** Names that may be aliases at the source. Before Redis 8.10, an alias can only be looked up by its name. */
  readonly aliasNames: Set<string>;
  readonly #options: IndexCopierOptions;
  /** The definition of each index that this import is responsible for. */
  readonly #indexes = new Map<string, readonly string[]>();
  readonly #aliases = new Set<string>();
  readonly #notices = new Set<string>();

  constructor(options: IndexCopierOptions) {
    this.#options = options;
    this.aliasNames = new Set(options.aliases);
  }

  /** It can be repeated after the source has changed. What cannot be copied goes into the report. @throws CliError */
  async copy(): Promise<void> {
    const { source, report } = this.#options;
    const [list] = await source.ask([["FT._LIST"]]);
    if (list instanceof RespError) {
      this.#notifyOnce(`search indexes are not copied: ${printable(list.text)}`);
      return;
    }
    const names = list as readonly string[];
    const problems: string[] = [];
    for (const name of this.#indexes.keys()) {
      if (!names.includes(name)) await this.#drop(name, problems);
    }
    for (const name of names) {
      const problem = await this.#copyIndex(name, problems);
      if (problem !== null) problems.push(`search index ${nameText(name)}: ${problem}`);
    }
    await this.#copyAliases(problems);
    report.searchIndexes = this.#indexes.size;
    report.leftOutSearchIndexes = names.length - this.#indexes.size;
    report.searchProblems = problems.map(printable);
  }

  /** Returns the reason why the index was left out, or null. */
  async #copyIndex(name: string, problems: string[]): Promise<string | null> {
    const { source, cluster } = this.#options;
    const [info, synonyms] = await source.ask([
      ["FT.INFO", name],
      ["FT.SYNDUMP", name],
    ]);
    if (Array.isArray(synonyms) && synonyms.length > 0) {
      problems.push(`the synonyms of search index ${nameText(name)}: Ferrite has no synonyms`);
    }
    const words = readDefinition(info);
    if (isDeepStrictEqual(words, this.#indexes.get(name))) return null;
    if (this.#indexes.has(name)) await this.#drop(name, problems);
    if (typeof words === "string") return words;
    const [existing] = await cluster.ask([["FT.INFO", name]]);
    if (!isDeepStrictEqual(readDefinition(existing), words)) {
      if (indexNameOf(existing) === name) {
        if (this.#options.onConflict === "skip") return CONFLICT;
        await this.#drop(name, problems);
      }
      const [reply] = await cluster.ask([["FT.CREATE", name, ...words]]);
      if (reply instanceof RespError) return reply.text.replace(/^ERR /, "");
    }
    this.#indexes.set(name, words);
    return null;
  }

  async #drop(name: string, problems: string[]): Promise<void> {
    this.#indexes.delete(name);
    const [reply] = await this.#options.cluster.ask([["FT.DROPINDEX", name]]);
    if (!(reply instanceof RespError)) return;
    problems.push(`the removal of search index ${nameText(name)}: ${reply.text}`);
  }

  async #copyAliases(problems: string[]): Promise<void> {
    const { source, cluster } = this.#options;
    for (const name of this.#indexes.keys()) {
      const [aliases] = await source.ask([["FT.ALIASLIST", name]]);
      if (Array.isArray(aliases)) for (const alias of aliases) this.aliasNames.add(alias as string);
      else if (this.#options.aliases.length === 0) this.#notifyOnce(NO_ALIAS_LIST);
    }
    for (const alias of this.aliasNames) {
      const [[theirs], [ours]] = await Promise.all(
        [source, cluster].map((side) => side.ask([["FT.INFO", alias]])),
      );
      const problem = await this.#copyAlias(alias, indexNameOf(theirs), indexNameOf(ours));
      if (problem !== null) problems.push(`index alias ${nameText(alias)}: ${problem}`);
    }
  }

  /** `wanted` and `actual` are the alias's indexes at the source and in the cluster. Returns a problem, or null. */
  async #copyAlias(
    alias: string,
    wanted: string | null,
    actual: string | null,
  ): Promise<string | null> {
    const isOurs = this.#aliases.has(alias);
    if (wanted === null && !isOurs) {
      return this.#options.aliases.includes(alias) ? "the source has no such alias" : null;
    }
    if (wanted !== null && !this.#indexes.has(wanted)) return "its index was left out";
    if (wanted !== actual) {
      if (actual !== null && !isOurs && this.#options.onConflict === "skip") return CONFLICT;
      const request = wanted === null ? ["FT.ALIASDEL", alias] : ["FT.ALIASUPDATE", alias, wanted];
      const [reply] = await this.#options.cluster.ask([request]);
      if (reply instanceof RespError) return reply.text.replace(/^ERR /, "");
    }
    this.#aliases.add(alias);
    return null;
  }

  #notifyOnce(notice: string): void {
    if (!this.#notices.has(notice)) this.#options.notify(notice);
    this.#notices.add(notice);
  }
}

/** Returns the arguments of FT.CREATE, or the reason why there are none. */
function readDefinition(info: RespValue): readonly string[] | string {
  if (info instanceof RespError) return info.text;
  try {
    return definitionWords(info);
  } catch (error) {
    if (error instanceof UnknownDefinition) return error.message;
    throw error;
  }
}

function indexNameOf(info: RespValue): string | null {
  return readFields(info)?.text("index_name") ?? null;
}

function nameText(name: string): string {
  return keyText(Buffer.from(name));
}
