/** The contents of the FT indexes, which every node derives from its keyspace. */
import type { KeyspaceApi } from "@ferrite/storage";
import type { IndexDefinition } from "../../search/index-definition.ts";
import type { SearchRequest } from "../../search/query.ts";
import type { BudgetView } from "./budget-view.ts";

/** The parts of a read's context that a search uses. */
export interface SearchContext {
  readonly keyspace: KeyspaceApi;
  readonly nowMs: number;
  readonly budget?: BudgetView | undefined;
  readonly reader?: SearchReader | undefined;
}

/** The client of a read. A search for a client without `searchableKeys` finds nothing. */
export interface SearchReader {
  /** Tests whether the user may read a key, given as a byte string, through this index. Null: it may read every key. */
  searchableKeys?(index: string): ((key: string) => boolean) | null;
}

export interface SearchHit {
  /** A byte string. The key exists, has the index's type and may be read by the user. */
  readonly key: string;
  /** The distance for each vector query that the document matches, by `distanceName`. */
  readonly distances: ReadonlyMap<string, number>;
  /** The sort value. Null sorts last. */
  readonly value: number | string | null;
}

export interface SearchResult {
  /** The number of matches, including those outside the requested page. */
  readonly total: number;
  readonly hits: readonly SearchHit[];
}

export interface IndexFacts {
  readonly documentCount: number;
  /** Documents that are left out because a field has a value of the wrong kind. */
  readonly failureCount: number;
  /** `key` is null if there was no failure or the user may not read that key. */
  readonly lastFailure: { readonly key: string | null; readonly reason: string } | null;
  /** The build progress, from 0 to 1. */
  readonly builtShare: number;
  readonly usedBytes: number;
}

export interface DocumentSearchView {
  /** "later": the command must not reply, and runs again. It may throw `OverBudget`. */
  search(
    context: SearchContext,
    index: IndexDefinition,
    request: SearchRequest,
  ): SearchResult | "later" | { readonly errorText: string };
  facts(index: IndexDefinition, context?: SearchContext): IndexFacts;
}
