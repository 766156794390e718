/**
 * Resolves the property names that pipeline steps use to slots (positions in a row), and records the values that must
 * be loaded for them.
 */
import { quoted, SearchError } from "../errors.ts";
import { sortsWithoutCase, type IndexDefinition } from "../index-definition.ts";
import type { Load, Plan } from "./plan.ts";

/** Limits the loaded and computed values of a row. */
export const PROPERTIES_MAX = 1024;
export const KEY_PROPERTY = "__key";
export const SCORE_PROPERTY = "__score";

/** A value that the search itself yields: a score or a distance. The n-th one has slot n. */
export interface Yielded {
  readonly name: string;
  readonly isShown: boolean;
}

/** Every method may throw `SearchError`. */
export class Properties {
  readonly #index: IndexDefinition;
  /** From dialect 3 on, the reply shows all matches of a JSONPath, and steps still use the first. */
  readonly #showsAllMatches: boolean;
  readonly #yielded: readonly string[];
  readonly #slots = new Map<string, number>();
  readonly #columns = new Map<string, number>();
  readonly #loads: Load[] = [];
  /** The slots that steps read before the first GROUPBY. */
  readonly #read = new Set<number>();
  #width = 0;
  #hashSlot: number | null = null;
  #isGrouped = false;

  constructor(index: IndexDefinition, dialect: number, yielded: readonly Yielded[]) {
    this.#index = index;
    this.#showsAllMatches = dialect >= 3;
    this.#yielded = yielded.map(({ name }) => name);
    for (const { name, isShown } of yielded) {
      this.defineOnce(name);
      if (!isShown) this.#columns.delete(name);
    }
  }

  /** Returns the slot of a name. A field of the schema is loaded on first use, and after `LOAD *` any field of a hash. */
  read(name: string): number {
    const isLoadable =
      this.#hashSlot !== null ||
      name === KEY_PROPERTY ||
      this.#index.fields.some((field) => field.name === name);
    if (!this.#slots.has(name) && isLoadable && !this.#isGrouped) {
      this.#load(name, name, this.#hashSlot === null);
    }
    const slot = this.#slots.get(name);
    if (slot === undefined) {
      const place = this.#isGrouped ? "pipeline" : "schema";
      throw new SearchError(`ERR Property ${quoted(name)} not loaded nor in ${place}`);
    }
    if (!this.#isGrouped) this.#read.add(slot);
    return slot;
  }

  /** Returns a new slot, which replaces an earlier one of that name. */
  define(name: string): number {
    const slot = this.#newSlot();
    this.#slots.set(name, slot);
    this.#columns.set(name, slot);
    return slot;
  }

  defineOnce(name: string): void {
    if (!this.#slots.has(name)) return void this.define(name);
    throw new SearchError(`ERR Property ${quoted(name)} specified more than once`);
  }

  load(source: string, name: string): void {
    this.#requireDocuments();
    const slot = this.#yielded.indexOf(source);
    if (slot < 0) return this.#load(source, name, false);
    this.#slots.set(name, slot);
    this.#columns.set(name, slot);
  }

  loadAll(): void {
    this.#requireDocuments();
    if (this.#index.keyType === "JSON") this.#load("$", "$", false);
    else this.#hashSlot ??= this.#addLoad(this.#newSlot(), "hash", "");
  }

  /** Starts the rows of a GROUPBY, which have only the names that are defined afterwards. */
  regroup(): void {
    this.#isGrouped = true;
    this.#slots.clear();
    this.#columns.clear();
    this.#width = 0;
    this.#hashSlot = null;
  }

  finish(): Pick<Plan, "earlyLoads" | "lateLoads" | "columns" | "hashSlot"> {
    const shown = new Set(this.#isGrouped ? [] : [...this.#columns.values(), this.#hashSlot]);
    return {
      earlyLoads: this.#loads.filter(({ slot }) => this.#read.has(slot)),
      lateLoads: this.#loads.filter(({ slot }) => !this.#read.has(slot) && shown.has(slot)),
      columns: this.#columns,
      hashSlot: this.#hashSlot,
    };
  }

  /**
   * As in Redis, a SORTABLE field that is used without LOAD (`isImplicit`) yields its sort value, which may be
   * lowercased.
   */
  #load(source: string, name: string, isImplicit: boolean): void {
    const index = this.#index;
    const slot = this.define(name);
    if (source === KEY_PROPERTY) return void this.#addLoad(slot, "key", "");
    const position = index.fields.findIndex((field) => field.name === source);
    const field = position < 0 ? undefined : index.fields[position];
    const isHash = index.keyType === "HASH";
    if (!isHash && field === undefined && !source.startsWith("$")) return;
    const isSortValue = isImplicit && field?.isSortable === true;
    const identifier = field?.identifier ?? source;
    this.#loads.push({
      slot,
      kind: isHash ? "field" : "first",
      source: identifier,
      indexedAs: field?.type !== "VECTOR" && (isHash || isSortValue) ? position : -1,
      isNumeric: field?.type === "NUMERIC",
      foldsCase: isSortValue && sortsWithoutCase(index, field),
    });
    if (isHash || isSortValue || !this.#showsAllMatches) return;
    this.#columns.set(name, this.#addLoad(this.#newSlot(), "all", identifier));
  }

  #addLoad(slot: number, kind: Load["kind"], source: string): number {
    this.#loads.push({ slot, kind, source, indexedAs: -1, isNumeric: false, foldsCase: false });
    return slot;
  }

  #newSlot(): number {
    if (this.#width < PROPERTIES_MAX) return this.#width++;
    throw new SearchError(`ERR a row can have at most ${PROPERTIES_MAX} properties`);
  }

  #requireDocuments(): void {
    if (this.#isGrouped) throw new SearchError("ERR LOAD cannot follow GROUPBY");
  }
}
