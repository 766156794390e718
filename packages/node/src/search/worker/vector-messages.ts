/** What the main thread and a thread with vectors say to each other. Each does what it is told in order. */

/** Many changes, in two pieces of memory. */
export interface VectorChanges {
  /** Three for each: the number of the space, that of the vector, and how many dimensions the vector has. 0: it is gone. */
  readonly words: Uint32Array;
  /** The vectors, one behind the other. */
  readonly floats: Float32Array;
}

/** All vectors of a space, in their compact form (engine/vectors/row-form.ts). */
export interface VectorRows {
  readonly space: number;
  readonly dimensions: number;
  readonly words: Uint32Array;
}

export type VectorSearch =
  | {
      readonly kind: "nearest";
      readonly space: number;
      readonly query: Float32Array;
      readonly count: number;
      /** Those that are far from it are left out. */
      readonly similarityMin?: number;
    }
  /** Of those `count` the ones that may be the very nearest. */
  | {
      readonly kind: "rivals";
      readonly space: number;
      readonly query: Float32Array;
      readonly count: number;
    }
  | {
      readonly kind: "within";
      readonly space: number;
      readonly query: Float32Array;
      readonly similarityMin: number;
    }
  /** Of no vector in particular: a sample. */
  | { readonly kind: "some"; readonly space: number; readonly count: number };

export type VectorRequest =
  | { readonly kind: "change"; readonly changes: VectorChanges }
  | { readonly kind: "rows"; readonly rows: VectorRows }
  | { readonly kind: "clear" }
  /** All vectors of a space are gone. */
  | { readonly kind: "drop"; readonly space: number }
  | { readonly kind: "search"; readonly id: number; readonly search: VectorSearch };

export type VectorReport =
  /** `bytes`: of changes, as they were sent. */
  | { readonly kind: "taken"; readonly bytes: number; readonly usedBytes: number }
  /** Numbers of vectors; when they were compared, best first. */
  | { readonly kind: "found"; readonly id: number; readonly numbers: Uint32Array };
