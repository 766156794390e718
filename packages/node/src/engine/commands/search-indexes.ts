/** The definitions of the FT indexes, which are part of the replicated state. Only apply changes them. */
import { Buffer } from "node:buffer";
import { JsonError, parsePath } from "../json/index.ts";
import { parseDefinition } from "../search/definition-parser.ts";
import { quoted, SearchError } from "../search/errors.ts";
import type { IndexDefinition } from "../search/index-definition.ts";
import type { Sha1 } from "./views/sha1.ts";

export const INDEXES_MAX = 128;

/** In a snapshot: the arguments of each FT.CREATE as byte strings, oldest first. */
export type SearchIndexesRecord = readonly (readonly string[])[];

interface StoredIndex {
  readonly definition: IndexDefinition;
  readonly words: readonly string[];
  readonly digest: string;
}

export class SearchIndexes {
  readonly #sha1: Sha1;
  readonly #byName = new Map<string, StoredIndex>();
  #all: readonly IndexDefinition[] = [];

  constructor(sha1: Sha1) {
    this.#sha1 = sha1;
  }

  /** Oldest first. Each change creates a new array, but a definition keeps its identity until it is dropped. */
  all(): readonly IndexDefinition[] {
    return this.#all;
  }

  get(name: string): IndexDefinition | undefined {
    return this.#byName.get(name)?.definition;
  }

  /** The digest is equal on all shards that have the same definition. */
  digestOf(name: string): string | undefined {
    return this.#byName.get(name)?.digest;
  }

  /**
   * `words` are the arguments of FT.CREATE. `check` can refuse the definition by throwing.
   * @throws SearchError
   */
  create(words: readonly string[], check?: (definition: IndexDefinition) => void): IndexDefinition {
    const definition = parseDefinition(words);
    if (definition.keyType === "JSON")
      for (const field of definition.fields) checkPath(field.identifier);
    check?.(definition);
    if (this.#byName.has(definition.name)) throw new SearchError("Index already exists");
    if (this.#byName.size === INDEXES_MAX) {
      throw new SearchError(`ERR there can be at most ${INDEXES_MAX} indexes`);
    }
    const digest = this.#sha1(Buffer.from(JSON.stringify(words))).toString("hex");
    this.#byName.set(definition.name, { definition, words, digest });
    this.#all = [...this.#all, definition];
    return definition;
  }

  drop(name: string): void {
    this.#byName.delete(name);
    this.#all = this.#all.filter((definition) => definition.name !== name);
  }

  clear(): void {
    if (this.#all.length === 0) return;
    this.#byName.clear();
    this.#all = [];
  }

  /** Null while there is no index, so that the state equals that of a version without search. */
  record(): SearchIndexesRecord | null {
    return this.#all.length === 0 ? null : [...this.#byName.values()].map(({ words }) => words);
  }

  /** For the state hash; null like `record`. */
  digest(): readonly string[] | null {
    return this.#all.length === 0 ? null : [...this.#byName.values()].map(({ digest }) => digest);
  }

  /**
   * A definition that was there before stays the same object, so that its index is not built again.
   * @throws Error if the record is malformed or holds a definition that FT.CREATE would refuse
   */
  restore(record: SearchIndexesRecord | null): void {
    const before = new Map(this.#byName);
    this.clear();
    if (record === null) return;
    if (!isListOf(record, (words) => isListOf(words, (word) => typeof word === "string"))) {
      throw new RangeError("they are not lists of arguments");
    }
    for (const words of record) this.create(words);
    for (const [name, index] of before) {
      if (this.#byName.get(name)?.digest === index.digest) this.#byName.set(name, index);
    }
    this.#all = [...this.#byName.values()].map(({ definition }) => definition);
  }
}

function checkPath(path: string): void {
  try {
    parsePath(path);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    throw new SearchError(`ERR Invalid JSONPath ${quoted(path)}: ${error.message}`);
  }
}

function isListOf(value: unknown, isElement: (element: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(isElement);
}
