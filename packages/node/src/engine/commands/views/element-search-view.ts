/** What finds near elements of large vector sets without looking at each: every node derives it from its state. */
import type { VectorSets } from "@ferrite/storage";

/** What VSIM looks for. Nothing in it may change afterwards. */
export interface ElementQuestion {
  readonly key: Buffer;
  readonly vector: Float32Array;
  /** How many elements are wanted. */
  readonly count: number;
  /** How many are to be looked at on the way, at least (EF). */
  readonly explored: number;
  /** Only a look at every element will do. */
  readonly isExact: boolean;
  /** To be called before the others, whenever something may have changed. */
  renew(): void;
  /** Whether the element is wanted on which the set stands, however far it is. */
  matches(): boolean;
  /** How far that one is. */
  distance(): number;
}

export interface ElementSearchView {
  /**
   * Ids of elements of the open set; those that are wanted are among them, likely all. "all": the command looks at every element itself, as
   * that takes no time, or it has to answer now. "later": it answers nothing now, and runs once more when there are candidates.
   * `scanCost`: of looking at every element.
   */
  candidates(
    sets: VectorSets,
    scanCost: number,
    question: () => ElementQuestion,
  ): Iterable<number> | "all" | "later";
}
