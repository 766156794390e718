/**
 * The definitions and aliases of the FT indexes, which are part of the replicated state. Only applied log entries
 * change them. A legacy index is one that was created under the rules of release 0.2.0.
 */
import { Buffer } from "node:buffer";
import type { Journal, Restorable } from "@ferrite/storage";
import { LEVEL_0_2, LEVEL_0_3 } from "../feature-level.ts";
import { JsonError, parsePath } from "../json/index.ts";
import {
  checkDefinitionBytes,
  parseDefinition,
  withAddedFields,
  wordBytes,
} from "../search/definition-parser.ts";
import { quoted, SearchError } from "../search/argument-reader.ts";
import type { IndexDefinition } from "../search/index-definition.ts";
import type { Sha1 } from "./digest.ts";

export const INDEXES_MAX = 1024;
export const LEGACY_INDEXES_MAX = 128;
export const ALIASES_MAX = 4096;
export const ALIAS_BYTES_MAX = 256;
/** All definitions together, which must fit into a snapshot's header. The indexes of release 0.2.0 cannot exceed it. */
export const DEFINITIONS_BYTES_MAX: number = 8 * 1024 * 1024;

type Words = readonly string[];

/** The requests that made an index, as byte strings. */
interface IndexSource {
  readonly isLegacy: boolean;
  /** The arguments of FT.CREATE. */
  readonly words: Words;
  /** The fields of each FT.ALTER. */
  readonly additions: readonly Words[];
}

type IndexRecord = IndexSource & { readonly aliases: Words };

/** In a snapshot, oldest first. A legacy index without additions and aliases is only its `words`, as in release 0.2.0. */
export type SearchIndexesRecord = readonly (Words | IndexRecord)[];

interface StoredIndex {
  readonly source: IndexSource;
  readonly digest: string;
  readonly bytes: number;
  readonly definition: IndexDefinition;
  readonly aliases: Set<string>;
}

/** A method that throws a `SearchError` has changed nothing. No alias has the name of an index. */
export class SearchIndexes implements Restorable {
  readonly #sha1: Sha1;
  readonly #journal: Journal | undefined;
  #byName = new Map<string, StoredIndex>();
  /** The name of each alias's index. */
  #targets = new Map<string, string>();
  #all: readonly IndexDefinition[] = [];
  #bytes = 0;

  constructor(sha1: Sha1, journal?: Journal) {
    this.#sha1 = sha1;
    this.#journal = journal;
  }

  /** The definitions keep their identity, so that no index is built again after a rollback. */
  capture(): () => void {
    const indexes = Array.from(
      this.#byName,
      ([name, index]) => [name, { ...index, aliases: new Set(index.aliases) }] as const,
    );
    const before = [new Map(indexes), new Map(this.#targets), this.#all, this.#bytes] as const;
    return () => void ([this.#byName, this.#targets, this.#all, this.#bytes] = before);
  }

  /** Oldest first. Each change creates a new array, but a definition keeps its identity until it is altered or dropped. */
  all(): readonly IndexDefinition[] {
    return this.#all;
  }

  get(nameOrAlias: string): IndexDefinition | undefined {
    return this.#find(nameOrAlias)?.definition;
  }

  /** The digest is equal on all shards that have the same definition. */
  digestOf(nameOrAlias: string): string | undefined {
    return this.#find(nameOrAlias)?.digest;
  }

  /** The feature level that a shard needs to restore `record`. */
  neededLevel(): number {
    return [...this.#byName.values()].every(isPlain) ? LEVEL_0_2 : LEVEL_0_3;
  }

  /** `words` are the arguments of FT.CREATE. `check` can refuse the definition by throwing. */
  create(words: Words, isLegacy: boolean, check?: (definition: IndexDefinition) => void): void {
    const source = { isLegacy, words, additions: [] };
    const definition = definitionOf(source);
    check?.(definition);
    this.#add(source, definition, isLegacy ? LEGACY_INDEXES_MAX : INDEXES_MAX);
  }

  /** `words` follow SCHEMA ADD. The index must exist. */
  addFields(name: string, words: Words): void {
    const before = this.#byName.get(name)!;
    checkDefinitionBytes(before.bytes + wordBytes(words));
    const source = { ...before.source, additions: [...before.source.additions, words] };
    this.#store(source, altered(before.definition, words));
    const { definition } = this.#byName.get(name)!;
    this.#all = this.#all.with(this.#all.indexOf(before.definition), definition);
  }

  /** Creates the alias, or moves it. The index must exist. */
  setAlias(alias: string, name: string): void {
    if (this.#byName.has(alias))
      throw new SearchError("Alias conflicts with an existing index name");
    if (alias.length > ALIAS_BYTES_MAX) {
      throw new SearchError(`ERR an alias can have at most ${ALIAS_BYTES_MAX} bytes`);
    }
    if (this.#targets.size === ALIASES_MAX && !this.#targets.has(alias)) {
      throw new SearchError(`ERR there can be at most ${ALIASES_MAX} aliases`);
    }
    this.deleteAlias(alias);
    this.#targets.set(alias, name);
    this.#byName.get(name)!.aliases.add(alias);
  }

  deleteAlias(alias: string): void {
    this.#journal?.preserve(this);
    this.#find(alias)?.aliases.delete(alias);
    this.#targets.delete(alias);
  }

  /** The index must exist. */
  drop(name: string): void {
    this.#journal?.preserve(this);
    const { aliases, bytes, definition } = this.#byName.get(name)!;
    for (const alias of aliases) this.#targets.delete(alias);
    this.#byName.delete(name);
    this.#bytes -= bytes;
    this.#all = this.#all.filter((other) => other !== definition);
  }

  clear(): void {
    if (this.#all.length === 0) return;
    this.#journal?.preserve(this);
    this.#byName.clear();
    this.#targets.clear();
    this.#all = [];
    this.#bytes = 0;
  }

  /** Null while there is no index, so that the state equals that of a version without search. */
  record(): SearchIndexesRecord | null {
    return this.#describe((index) =>
      isPlain(index) ? index.source.words : { ...index.source, aliases: [...index.aliases] },
    );
  }

  /** For the state hash; null like `record`. */
  digest(): readonly (string | Words)[] | null {
    return this.#describe(({ digest, aliases }) =>
      aliases.size === 0 ? digest : [digest, ...aliases],
    );
  }

  /**
   * A definition that was there before stays the same object, so that its index is not built again.
   * @throws Error if the record is malformed or holds something that the commands would refuse
   */
  restore(record: SearchIndexesRecord | null): void {
    const before = new Map(
      [...this.#byName.values()].map(({ digest, definition }) => [digest, definition]),
    );
    this.clear();
    if (record === null) return;
    if (!isListOf(record, (entry) => isWords(entry) || isIndexRecord(entry))) {
      throw new RangeError("they are not lists of arguments");
    }
    for (const entry of record) {
      const { isLegacy, words, additions, aliases } = isWords(entry)
        ? { isLegacy: true, words: entry, additions: [], aliases: [] }
        : entry;
      const source = { isLegacy, words, additions };
      const definition = before.get(this.#digestOf(source)) ?? definitionOf(source);
      this.#add(source, definition, INDEXES_MAX);
      for (const alias of aliases) this.setAlias(alias, definition.name);
    }
  }

  #find(nameOrAlias: string): StoredIndex | undefined {
    return this.#byName.get(this.#targets.get(nameOrAlias) ?? nameOrAlias);
  }

  #describe<Entry>(entryOf: (index: StoredIndex) => Entry): Entry[] | null {
    return this.#all.length === 0 ? null : [...this.#byName.values()].map(entryOf);
  }

  #add(source: IndexSource, definition: IndexDefinition, countMax: number): void {
    // Redis would let the index hide an alias, with which any user could redirect another's searches.
    if (this.#find(definition.name) !== undefined) throw new SearchError("Index already exists");
    if (this.#byName.size >= countMax) {
      throw new SearchError(`ERR there can be at most ${countMax} indexes`);
    }
    this.#store(source, definition);
    this.#all = [...this.#all, definition];
  }

  #store(source: IndexSource, definition: IndexDefinition): void {
    this.#journal?.preserve(this);
    const before = this.#byName.get(definition.name);
    const bytes = source.additions.reduce(
      (sum, words) => sum + wordBytes(words),
      wordBytes(source.words),
    );
    const totalBytes = this.#bytes - (before?.bytes ?? 0) + bytes;
    if (totalBytes > DEFINITIONS_BYTES_MAX) {
      throw new SearchError(
        `ERR all index definitions together can have at most ${DEFINITIONS_BYTES_MAX} bytes`,
      );
    }
    const aliases = before?.aliases ?? new Set();
    this.#byName.set(definition.name, {
      source,
      digest: this.#digestOf(source),
      bytes,
      definition,
      aliases,
    });
    this.#bytes = totalBytes;
  }

  #digestOf({ isLegacy, words, additions }: IndexSource): string {
    const hashed = isLegacy && additions.length === 0 ? words : [isLegacy, words, additions];
    return this.#sha1(Buffer.from(JSON.stringify(hashed))).toString("hex");
  }
}

/** Whether release 0.2.0 could have stored the index. */
function isPlain({ source, aliases }: StoredIndex): boolean {
  return source.isLegacy && source.additions.length === 0 && aliases.size === 0;
}

function definitionOf({ isLegacy, words, additions }: IndexSource): IndexDefinition {
  const index = parseDefinition(words, isLegacy);
  if (index.keyType === "JSON") {
    for (const field of index.fields) checkPath(field.identifier);
    // Release 0.2.0 accepts any SCORE_FIELD.
    if (index.scoreField !== null && !isLegacy) checkPath(index.scoreField);
  }
  return additions.reduce(altered, index);
}

function altered(before: IndexDefinition, words: Words): IndexDefinition {
  const index = withAddedFields(before, words);
  if (index.keyType === "JSON") {
    for (const field of index.fields.slice(before.fields.length)) checkPath(field.identifier);
  }
  return index;
}

function checkPath(path: string): void {
  try {
    parsePath(path);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    throw new SearchError(`ERR Invalid JSONPath ${quoted(path)}: ${error.message}`);
  }
}

function isIndexRecord(value: unknown): boolean {
  const { isLegacy, words, additions, aliases } = (value ?? {}) as Partial<IndexRecord>;
  return (
    typeof isLegacy === "boolean" &&
    isListOf(additions, isWords) &&
    isWords(words) &&
    isWords(aliases)
  );
}

function isWords(value: unknown): value is Words {
  return isListOf(value, (word) => typeof word === "string");
}

function isListOf(value: unknown, isElement: (element: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(isElement);
}
