/**
 * A parsed search request. `field` is a position in the index's `fields`. Parameters are substituted, and tags and words are
 * normalized as `terms.ts` does it for documents.
 */

/**
 * How a term matches. In query syntax these are, in order, `x`, `x*`, `*x`, `*x*` and `w'x?y*'`. A number is the edit
 * distance of a fuzzy match (`%x%`).
 */
export type TermMatch = "exact" | "prefix" | "suffix" | "infix" | "wildcard" | 1 | 2 | 3;

/** The positions of the TEXT fields that a word is searched in. Null means all of them. */
export type TextFields = readonly number[] | null;

export type Vector = Float32Array | Float64Array;

export interface VectorQuery {
  readonly field: number;
  /** Finite, and of the field's length and type. */
  readonly vector: Vector;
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

export interface WordQuery {
  readonly kind: "word";
  readonly fields: TextFields;
  readonly term: string;
  readonly match: TermMatch;
  /** Words with the same stem match too, if the request has a language. */
  readonly isStemmed: boolean;
}

/** At most `slop` other words lie between the operands of an intersection. Stop words do not count. */
export interface Proximity {
  readonly slop: number;
  readonly isInOrder: boolean;
}

export type Query =
  | { readonly kind: "all" }
  /** Without operands, `and` matches everything and `or` matches nothing. A phrase is an `and` with a proximity. */
  | { readonly kind: "and"; readonly operands: readonly Query[]; readonly proximity?: Proximity }
  | { readonly kind: "or"; readonly operands: readonly Query[] }
  /** `optional` matches every document, and adds to the score of those that match its operand. */
  | { readonly kind: "not" | "optional"; readonly operand: Query }
  | { readonly kind: "weighted"; readonly operand: Query; readonly weight: number }
  | { readonly kind: "keys"; readonly keys: readonly string[] }
  | { readonly kind: "missing"; readonly field: number }
  | {
      readonly kind: "tag";
      readonly field: number;
      readonly term: string;
      readonly match: TermMatch;
    }
  | {
      readonly kind: "range";
      readonly field: number;
      readonly min: number;
      readonly max: number;
      readonly excludesMin: boolean;
      readonly excludesMax: boolean;
    }
  | {
      readonly kind: "circle";
      readonly field: number;
      readonly longitude: number;
      readonly latitude: number;
      readonly radiusMeters: number;
    }
  | WordQuery
  | VectorRange;

export const SCORERS = [
  "BM25STD",
  "BM25STD.NORM",
  "BM25STD.TANH",
  "BM25",
  "TFIDF",
  "TFIDF.DOCNORM",
  "DISMAX",
  "DOCSCORE",
  "HAMMING",
] as const;

export type Scorer = (typeof SCORERS)[number];

/** The counts that scores depend on. The sum over all shards makes scores independent of the sharding. */
export interface TextStatistics {
  readonly documentCount: number;
  /** The sum of the weighted lengths of all documents. */
  readonly totalLength: number;
  /** The number of documents that contain each word or stem of the query. */
  readonly frequencies: readonly (readonly [term: string, documents: number])[];
}

/** Says which documents match and how they are scored. */
export interface MatchRequest {
  /** The lowercase name of the command, by which the user's permissions are checked. */
  readonly command: string;
  readonly filter: Query;
  readonly nearest: NearestQuery | null;
  /** The language in which query words are stemmed, or null for none. */
  readonly language: string | null;
  /** Null if no score is needed. For BM25STD.NORM, the caller divides by the highest score. */
  readonly scorer: Scorer | null;
  /** By default, those of the local index. */
  readonly statistics?: TextStatistics | undefined;
}

/** A field that is not a vector, or a distance by its name. Documents without a value come last. */
export interface SortOrder {
  readonly by: number | string;
  readonly isDescending: boolean;
}

export interface SearchRequest extends MatchRequest {
  /** Null: by descending score with a scorer, otherwise by distance with `nearest`, otherwise by key. */
  readonly order: SortOrder | null;
  readonly offset: number;
  readonly limit: number;
}
