/** Makes the cluster's search indexes and aliases match those of the source. */
import { isDeepStrictEqual } from "node:util";
import type { Requester } from "../../connection/node-session.ts";
import { readFields, text, RespError, type RespValue } from "../../connection/resp-value.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";
import type { ImportReport } from "../import-report.ts";
import type { OnConflict } from "../key-request.ts";
import { definitionWords, UnknownDefinition } from "./index-definition.ts";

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
  return text(readFields(info), "index_name");
}

function nameText(name: string): string {
  return keyText(Buffer.from(name));
}
