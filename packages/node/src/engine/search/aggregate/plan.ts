/** A parsed pipeline of FT.AGGREGATE or FT.HYBRID. A row is an array of values, and a slot is a position in it. */
import type { Expression } from "./expression-parser.ts";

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
