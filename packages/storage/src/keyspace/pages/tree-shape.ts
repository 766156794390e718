/** What the elements of a tree are, and how much of them a page holds. */
export interface TreeShape {
  /**
   * "value": elements stand where they were put (lists). "key": each is a key, in the order of its bytes (sets). "pair": a
   * key and a value (hashes).
   */
  readonly element: "value" | "key" | "pair";
  /** Keys are not shorter: who reads them takes that for granted. */
  readonly keyBytesMin?: number;
  /** Where each key has the seeded hash of the bytes behind that hash (values/hashed-key.ts), if it has one. */
  readonly hashOffset?: number;
  /** Values are as long as this, if it is said. */
  readonly valueBytes?: number;
  /** All elements are as long as this with their prefixes, if it is said: one is found without a look at those before it. */
  readonly elementBytes?: number;
  /** A leaf with more than one element is not longer. */
  readonly leafBytesMax: number;
}

/** An inner page with more than two children is not longer. Short, as children are looked at one by one. */
export const INNER_BYTES_MAX = 640;
