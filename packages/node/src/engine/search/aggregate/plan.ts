/** A parsed pipeline of FT.AGGREGATE or FT.HYBRID. A row is an array of values, and a slot is a position in it. */
import type { Expression } from "./expression-parser.ts";
import { quoted, SearchError } from "../argument-reader.ts";
import { sortsWithoutCase, type IndexDefinition } from "../index-definition.ts";

/** Limits the loaded and computed values of a row. */
export const PROPERTIES_MAX = 1024;
export const KEY_PROPERTY = "__key";
export const SCORE_PROPERTY = "__score";

/** A value that the search itself yields: a score or a distance. The n-th one has slot n. */
export interface Yielded {
  readonly name: string;
  readonly isShown: boolean;
}

/**
 * Resolves the property names that pipeline steps use to slots (positions in a row), and records the values that must
 * be loaded for them.
 * Every method may throw `SearchError`.
 */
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

/** A value that is read from the document. */
export interface Load {
  readonly slot: number;
  /** `first` and `all` select among the matches of a JSONPath. `hash` yields the names and values of all fields in one list. */
  readonly kind: "key" | "field" | "hash" | "first" | "all";
  /** The hash field or JSONPath. */
  readonly source: string;
  /** The position of the index field from which this value can be read instead of from the document, or -1. */
  readonly indexedAs: number;
  readonly isNumeric: boolean;
  readonly foldsCase: boolean;
}

export interface SortKey {
  readonly slot: number;
  readonly isDescending: boolean;
}

export const PLAIN_REDUCERS = [
  "COUNT_DISTINCT",
  "COUNT_DISTINCTISH",
  "SUM",
  "MIN",
  "MAX",
  "AVG",
  "STDDEV",
  "TOLIST",
] as const;

export type Reduction =
  | { readonly name: "COUNT" }
  | { readonly name: (typeof PLAIN_REDUCERS)[number]; readonly slot: number }
  | { readonly name: "QUANTILE"; readonly slot: number; readonly quantile: number }
  | { readonly name: "RANDOM_SAMPLE"; readonly slot: number; readonly size: number }
  | { readonly name: "FIRST_VALUE"; readonly slot: number; readonly by: SortKey | null };

/** GROUPBY. Each output row holds the group's keys and then the results of the reducers. */
export interface GroupStep {
  readonly kind: "group";
  readonly keys: readonly number[];
  readonly reductions: readonly Reduction[];
}

/** SORTBY and LIMIT. */
export interface PageStep {
  readonly kind: "page";
  readonly keys: readonly SortKey[];
  readonly offset: number;
  readonly count: number;
}

export type Step =
  | GroupStep
  | PageStep
  | { readonly kind: "apply"; readonly expression: Expression; readonly slot: number }
  | { readonly kind: "filter"; readonly expression: Expression };

export interface Plan {
  /** The values that steps read. */
  readonly earlyLoads: readonly Load[];
  /** The values that only the reply shows. They are read for the rows that remain. */
  readonly lateLoads: readonly Load[];
  readonly steps: readonly Step[];
  /** The slot of each name in the reply. */
  readonly columns: ReadonlyMap<string, number>;
  /** The slot that holds a whole hash, whose fields follow the columns. */
  readonly hashSlot: number | null;
  /** The size of all expressions. */
  readonly expressionBytes: number;
}
