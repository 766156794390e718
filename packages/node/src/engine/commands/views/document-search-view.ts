/** The contents of the FT indexes, which every node derives from its keyspace. */
import type { ColdPlace } from "@ferrite/storage";
import type { KeyspaceApi } from "@ferrite/storage";
import type { IndexDefinition } from "../../search/index-definition.ts";
import type { MatchRequest, SearchRequest, TextStatistics } from "../../search/query.ts";
import type { SlotOwnership } from "../../shards/shard-state.ts";
import type { BudgetView } from "./budget-view.ts";

/** The parts of a read's context that a search uses. */
export interface SearchContext {
  readonly keyspace: KeyspaceApi;
  readonly nowMs: number;
  readonly budget?: BudgetView | undefined;
  readonly reader?: SearchReader | undefined;
  readonly slots?: SlotOwnership | undefined;
}

/** The client of a read. A search for a client without `searchableKeys` finds nothing. */
export interface SearchReader {
  /** Tests whether the user may read a key, given as a byte string, through this index. Null: it may read every key. */
  searchableKeys?(command: string, index: string): ((key: string) => boolean) | null;
  /** Null: the user may read every key with these prefixes. Otherwise the prefixes under which it may read some keys. */
  searchablePrefixes?(
    command: string,
    index: string,
    prefixes: readonly string[],
  ): readonly string[] | null;
}

export interface SearchHit {
  /** A byte string. The key exists, has the index's type and may be read by the user. */
  readonly key: string;
  /** The distance for each vector query that the document matches, by `distanceName`. */
  readonly distances: ReadonlyMap<string, number>;
  /** 0 without a scorer. */
  readonly score: number;
  /** The sort value. Null sorts last. */
  readonly value: number | string | null;
}

/** A match during a scan. It is valid only during the visit. */
export interface ScannedDocument extends Omit<SearchHit, "value"> {
  /**
   * The values of a field of the index as byte strings, or null if it is missing. Reading them does not touch the keyspace. Numbers
   * are in JavaScript's decimal form, and a vector field has no values.
   */
  valuesOf(field: number): readonly string[] | null;
}

export interface SearchResult {
  /** The number of matches, including those outside the requested page. */
  readonly total: number;
  readonly hits: readonly SearchHit[];
  /** The highest score of all matches. */
  readonly scoreMax: number;
}

/** The counts cover the documents that the user may read. Postings and memory are 0 unless it may read all. */
export interface IndexFacts {
  readonly documentCount: number;
  /** The number of pairs of a document and a word, tag, number or position that it contains. */
  readonly postingCount: number;
  /** Documents that are left out because a field has a value of the wrong kind. */
  readonly failureCount: number;
  readonly lastFailure: { readonly key: string; readonly reason: string } | null;
  /** The build progress, from 0 to 1. */
  readonly builtShare: number;
  readonly usedBytes: number;
}

/** "later" means that the index is not ready: the command must not reply, and runs again. */
export type SearchOutcome<Result> = Result | "later" | { readonly errorText: string };

/** The values that an aggregation has loaded from one document, and what that has cost. */
export interface ColdRow {
  readonly values: readonly unknown[];
  readonly keptBytes: number;
  readonly workNs: number;
  readonly allocatedBytes: number;
}

/** The rows of cold documents from the earlier runs of one search. `loader` tells apart the sets of fields that it loads. */
export interface ColdRowsView {
  get(loader: string, place: ColdPlace): ColdRow | undefined;
  /** Does nothing if all rows together would exceed `bytesMax`. */
  keep(loader: string, place: ColdPlace, row: ColdRow, bytesMax: number): void;
}

/** Every method may throw `OverBudget`. */
export interface DocumentSearchView {
  search(
    context: SearchContext,
    index: IndexDefinition,
    request: SearchRequest,
  ): SearchOutcome<SearchResult>;
  /** Visits every match in key order, or by distance with `nearest`. It visits nothing unless it returns a total. */
  scan(
    context: SearchContext,
    index: IndexDefinition,
    request: MatchRequest,
    visit: (document: ScannedDocument) => void,
  ): SearchOutcome<{ readonly total: number }>;
  statistics(
    context: SearchContext,
    index: IndexDefinition,
    request: MatchRequest,
  ): SearchOutcome<TextStatistics>;
  /** The clock for the execution times that searches report. */
  monotonicMs?(): number;
  /** Whether the document's value is on disk. The command must then skip it, and call `awaitValues` before it replies. */
  lacksValue?(context: SearchContext, key: string, readsAll?: boolean): boolean;
  /** The command has caught `AWAITED_VALUES`, and skips that document as if `lacksValue` had returned true. */
  skipDocument?(): void;
  /** Undefined unless the search can wait for the disk. */
  readonly coldRows?: ColdRowsView | undefined;
  /** @throws AWAITED_VALUES if `lacksValue` has returned true */
  awaitValues?(): void;
  /** Waits for the index as a search does. If a first build takes longer, it reports the progress. */
  facts(context: SearchContext, index: IndexDefinition): SearchOutcome<IndexFacts>;
}
