/**
 * A parsed FT.SEARCH request. `field` is a position in the index's `fields`. Parameters are substituted, and tags and words are
 * normalized as `terms.ts` does it for documents.
 */

/** `x`, `x*`, `*x` and `*x*`. */
export type TermMatch = "exact" | "prefix" | "suffix" | "infix";

export interface VectorQuery {
  readonly field: number;
  /** Finite, and as long as the field's vectors. */
  readonly vector: Float32Array;
  /** The name under which the distance is returned and sorted by; null if it is not. */
  readonly distanceName: string | null;
}

export interface VectorRange extends VectorQuery {
  readonly kind: "vectorRange";
  readonly radius: number;
}

export interface NearestQuery extends VectorQuery {
  readonly count: number;
  /** EF_RUNTIME, or 0. */
  readonly explored: number;
}

export type Query =
  | { readonly kind: "all" }
  /** Without operands, `and` matches everything and `or` matches nothing. */
  | { readonly kind: "and" | "or"; readonly operands: readonly Query[] }
  | { readonly kind: "not"; readonly operand: Query }
  | { readonly kind: "missing"; readonly field: number }
  /** One tag of a TAG field, or one word of a TEXT field. A word without a field becomes an `or` over all TEXT fields. */
  | {
      readonly kind: "term";
      readonly field: number;
      readonly term: string;
      readonly match: TermMatch;
    }
  /** At least two words that are adjacent once stop words are left out. */
  | { readonly kind: "phrase"; readonly field: number; readonly words: readonly string[] }
  | {
      readonly kind: "range";
      readonly field: number;
      readonly min: number;
      readonly max: number;
      readonly excludesMin: boolean;
      readonly excludesMax: boolean;
    }
  | VectorRange;

/** A field that is not a vector, or a distance by its name. Documents without a value come last. */
export interface SortOrder {
  readonly by: number | string;
  readonly isDescending: boolean;
}

export interface SearchRequest {
  readonly filter: Query;
  readonly nearest: NearestQuery | null;
  /** Null: by distance with `nearest`, otherwise by key. */
  readonly order: SortOrder | null;
  readonly offset: number;
  readonly limit: number;
}
