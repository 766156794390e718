/** The nearest-neighbour index for large vector sets, which each node derives from its own state. */
import type { VectorSets } from "@ferrite/storage";

/** A VSIM query. It must not be modified after it is handed over. */
export interface ElementQuery {
  readonly key: Buffer;
  readonly vector: Float32Array;
  /** The number of results wanted. */
  readonly count: number;
  /** EF: the minimum number of candidates to explore. */
  readonly explored: number;
  /** The query requires an exhaustive scan. */
  readonly isExact: boolean;
  /** Must be called before `matches` and `distance` whenever the keyspace may have changed. */
  renew(): void;
  /** Whether the set's current element passes the filter, regardless of its distance. */
  matches(): boolean;
  /** Returns the distance of the set's current element. */
  distance(): number;
}

export interface ElementSearchView {
  /**
   * Returns the IDs of candidates in the open set, which very likely include all true results. `scanCost` is the cost
   * of an exhaustive scan.
   * "all" means that the command must scan by itself, because that is cheap or the reply cannot wait. "later" means
   * that it must not reply, and runs again when the candidates are ready.
   */
  candidates(
    sets: VectorSets,
    scanCost: number,
    question: () => ElementQuery,
  ): Iterable<number> | "all" | "later";
}
