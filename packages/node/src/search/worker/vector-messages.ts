/**
 * Messages between the main thread and a vector thread. Each side handles them in order. A space is a numbered
 * collection of vectors that is searched as a unit.
 */

/** A batch of changes in two arrays. */
export interface VectorChanges {
  /** Three words per change: space number, vector number and dimensions. 0 dimensions means removal. */
  readonly words: Uint32Array;
  /** The vectors, concatenated. */
  readonly floats: Float32Array;
}

/** All vectors of a space, in their compact form (search/vectors/row-form.ts). */
export interface VectorRows {
  readonly space: number;
  readonly dimensions: number;
  readonly words: Uint32Array;
}

interface Probe {
  readonly space: number;
  readonly query: Float32Array;
}

export type VectorSearch =
  /** Vectors far below `similarityMin` are omitted. */
  | (Probe & { readonly kind: "nearest"; readonly count: number; readonly similarityMin?: number })
  /** Returns only the vectors among the `count` nearest that may be the nearest of all. */
  | (Probe & { readonly kind: "rivals"; readonly count: number })
  | (Probe & { readonly kind: "within"; readonly similarityMin: number })
  /** A sample of the space. */
  | { readonly kind: "some"; readonly space: number; readonly count: number };

export type VectorRequest =
  | { readonly kind: "change"; readonly changes: VectorChanges }
  | { readonly kind: "rows"; readonly rows: VectorRows }
  | { readonly kind: "clear" }
  /** Removes all vectors of a space. */
  | { readonly kind: "drop"; readonly space: number }
  | { readonly kind: "search"; readonly id: number; readonly search: VectorSearch };

export type VectorReport =
  /** Acknowledges changes; `bytes` is their size as sent. */
  | { readonly kind: "taken"; readonly bytes: number; readonly usedBytes: number }
  /** Vector numbers, best first if the search compared them. */
  | { readonly kind: "found"; readonly id: number; readonly numbers: Uint32Array };
