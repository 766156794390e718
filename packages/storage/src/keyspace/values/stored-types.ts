/**
 * The storage half of the value type registry: how the keyspace stores each type. The keyspace itself sizes, copies, frees, hashes and
 * saves the bytes of an entry and hashes and saves its pages. The other half is `engine/commands/value-types.ts` in the node package.
 */
import { assertInvariant } from "../entries/errors.ts";
import { ENCODING_PACKED, ENCODING_PAGED } from "./collection-entries.ts";
import type { Collections } from "./collections.ts";
import { EXPIRING_HASH } from "./hash/hash-pages.ts";
import { isPackedHash, isPackedList, isPackedSet, isPackedSortedSet } from "./packed-check.ts";
import type { PagedValue } from "./paged-value.ts";
import { INTEGER_ENCODINGS } from "./set/set-layout.ts";
import { CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./strings.ts";
import { UNFINISHED_BYTES } from "./unfinished-trees.ts";
import { TYPE_MASK, ValueType } from "./value-type.ts";

interface StoredType {
  /** The valid high nibbles of its type byte. From `ENCODING_PAGED` upward, the value has pages. */
  readonly encodings: readonly number[];
  /** Validates a value without pages that comes from a snapshot. Null: the keyspace does not interpret such bytes. */
  readonly isWellPacked:
    | ((buffer: Uint8Array, start: number, end: number, encoding: number) => boolean)
    | null;
  /** Returns the object that sizes, copies, frees and validates its pages. Null if the type never has pages. */
  readonly paged: ((collections: Collections) => PagedValue) | null;
}

const SKETCH: StoredType = { encodings: [0], isWellPacked: null, paged: null };

const STORED_TYPES: Readonly<Record<ValueType, StoredType>> = {
  [ValueType.String]: {
    encodings: [
      STRING_TYPE_BYTE >>> 4,
      CHANGED_STRING_TYPE_BYTE >>> 4,
      UNFINISHED_BYTES >>> 4,
      ENCODING_PAGED,
    ],
    isWellPacked: null,
    paged: ({ unfinished }) => unfinished,
  },
  [ValueType.List]: {
    encodings: [ENCODING_PACKED, ENCODING_PAGED],
    isWellPacked: isPackedList,
    paged: ({ lists }) => lists.paged,
  },
  [ValueType.Set]: {
    encodings: [ENCODING_PACKED, ...INTEGER_ENCODINGS, ENCODING_PAGED],
    isWellPacked: isPackedSet,
    paged: ({ sets }) => sets.paged,
  },
  [ValueType.SortedSet]: {
    encodings: [ENCODING_PACKED, ENCODING_PAGED],
    isWellPacked: isPackedSortedSet,
    paged: ({ sortedSets }) => sortedSets.paged,
  },
  [ValueType.Hash]: {
    encodings: [ENCODING_PACKED, ENCODING_PAGED, EXPIRING_HASH >>> 4],
    isWellPacked: isPackedHash,
    paged: ({ hashes }) => hashes.paged,
  },
  [ValueType.Stream]: {
    encodings: [ENCODING_PAGED],
    isWellPacked: null,
    paged: ({ streams }) => streams.paged,
  },
  [ValueType.Bloom]: SKETCH,
  [ValueType.Cuckoo]: SKETCH,
  [ValueType.CountMin]: SKETCH,
  [ValueType.TopK]: SKETCH,
  [ValueType.TDigest]: SKETCH,
  [ValueType.VectorSet]: {
    encodings: [ENCODING_PAGED],
    isWellPacked: null,
    paged: ({ vectorSets }) => vectorSets.paged,
  },
  [ValueType.Json]: SKETCH,
};

/** Undefined for a type that this version does not know. */
function storedTypeOf(typeByte: number): StoredType | undefined {
  return STORED_TYPES[(typeByte & TYPE_MASK) as ValueType];
}

/** Whether this version knows the type and its encoding. */
export function isKnownType(typeByte: number): boolean {
  return storedTypeOf(typeByte)?.encodings.includes(typeByte >>> 4) ?? false;
}

/** False only for a small collection whose bytes are not what its type byte says. */
export function isWellPacked(
  typeByte: number,
  buffer: Uint8Array,
  start: number,
  end: number,
): boolean {
  const encoding = typeByte >>> 4;
  if (encoding >= ENCODING_PAGED) return true;
  return storedTypeOf(typeByte)?.isWellPacked?.(buffer, start, end, encoding) ?? true;
}

/** For the type byte of an entry that has pages. */
export function pagedValueOf(collections: Collections, typeByte: number): PagedValue {
  const paged = storedTypeOf(typeByte)?.paged ?? null;
  assertInvariant(paged !== null, "an entry with pages has an unknown type");
  return paged(collections);
}
