/** Describes a B+ tree's elements and the size of its nodes, which are called pages. */
export interface TreeShape {
  /** "value": elements in positional order (lists). "key": keys in byte order (sets). "pair": keys with values (hashes). */
  readonly element: "value" | "key" | "pair";
  /** The minimum key length, on which readers rely. */
  readonly keyBytesMin?: number;
  /** If keys contain a seeded hash of their remaining bytes (values/hashed-key.ts), the offset of that hash. */
  readonly hashOffset?: number;
  /** The length of every value, if it is fixed. */
  readonly valueBytes?: number;
  /** The length of every element including its prefixes, if it is fixed. It allows direct indexing within a leaf. */
  readonly elementBytes?: number;
  /** Only a leaf with a single element, or one that was merged for the disk (cold/cold-pages.ts), may exceed this. */
  readonly leafBytesMax: number;
  /** Whether its leaves can move to disk. */
  readonly mayBeCold?: boolean;
}

/** Only an inner page with at most two children may exceed this. It is small because children are searched linearly. */
export const INNER_BYTES_MAX = 640;
