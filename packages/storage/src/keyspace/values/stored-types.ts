/**
 * The storage half of the value type registry: how the keyspace stores each type. The keyspace itself sizes, copies, frees, hashes and
 * saves the bytes of an entry and hashes and saves its pages. The other half is `engine/commands/value-types.ts` in the node package.
 */
import { BlessedKeys } from "./blessed-keys.ts";
import type { Journal } from "../journal.ts";
import {
  ENCODING_EXPIRING,
  ENCODING_PACKED,
  ENCODING_PAGED,
  type CollectionEntries,
  type PagedValue,
} from "./collection-entries.ts";
import { Hashes } from "./hash/hashes.ts";
import { Lists } from "./list/lists.ts";
import { Sets } from "./set/sets.ts";
import { Sketches, CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./strings.ts";
import { SortedSets } from "./sorted-set/sorted-sets.ts";
import { Streams } from "./stream/streams.ts";
import { UnfinishedTrees, UNFINISHED_BYTES } from "./unfinished-trees.ts";
import { ValueType, TYPE_MASK } from "./value-type.ts";
import { VectorSets } from "./vector-set/vector-sets.ts";
import { assertInvariant } from "../entries/errors.ts";
import { compareBytes } from "../pages/byte-order.ts";
import { countStrings, endAt, startAt } from "../pages/prefixed.ts";
import { Deadlines } from "./expiry/deadlines.ts";
import { Calendar } from "./expiry/element-deadlines.ts";
import { INTEGER_ENCODINGS, widthOfEncoding, Int64, areIntegersInOrder } from "./set/set-reader.ts";
import { PACKED_HEAD_BYTES } from "./list/list-elements.ts";
import { SCORE_BYTES } from "./score-bytes.ts";

/** The modules that read and change the values of each type other than strings. */
export class Collections {
  readonly lists: Lists;
  readonly sets: Sets;
  readonly sortedSets: SortedSets;
  readonly hashes: Hashes;
  readonly deadlines: Deadlines;
  readonly blessed: BlessedKeys;
  readonly streams: Streams;
  readonly sketches: Sketches;
  readonly vectorSets: VectorSets;
  readonly unfinished: UnfinishedTrees;

  constructor(entries: CollectionEntries, journal: Journal) {
    this.lists = new Lists(entries);
    const calendar = new Calendar(entries.live, entries.pages);
    this.sets = new Sets(entries, calendar);
    this.sortedSets = new SortedSets(entries);
    this.hashes = new Hashes(entries, calendar);
    this.deadlines = new Deadlines(entries, this.hashes.paged, this.sets.paged);
    this.blessed = new BlessedKeys(entries.live, entries.pages);
    this.streams = new Streams(entries);
    this.sketches = new Sketches(entries);
    this.vectorSets = new VectorSets(entries, journal);
    this.unfinished = new UnfinishedTrees(entries, [
      [ValueType.List, this.lists.paged],
      [ValueType.Set, this.sets.paged],
      [ValueType.SortedSet, this.sortedSets.paged],
      [ValueType.Hash, this.hashes.paged],
      [ValueType.Stream, this.streams.paged],
      [ValueType.VectorSet, this.vectorSets.paged],
    ]);
  }
}

interface StoredType {
  /**
   * The valid high nibbles of its type byte. From `ENCODING_PAGED` upward, the elements are in pages (B+ tree nodes)
   * outside the entry.
   */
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
    encodings: [ENCODING_PACKED, ...INTEGER_ENCODINGS, ENCODING_PAGED, ENCODING_EXPIRING],
    isWellPacked: isPackedSet,
    paged: ({ sets }) => sets.paged,
  },
  [ValueType.SortedSet]: {
    encodings: [ENCODING_PACKED, ENCODING_PAGED],
    isWellPacked: isPackedSortedSet,
    paged: ({ sortedSets }) => sortedSets.paged,
  },
  [ValueType.Hash]: {
    encodings: [ENCODING_PACKED, ENCODING_PAGED, ENCODING_EXPIRING],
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

const COLD_TYPES: ReadonlySet<number> = new Set([
  ValueType.String,
  ValueType.List,
  ValueType.Set,
  ValueType.SortedSet,
  ValueType.Hash,
  ValueType.Json,
]);

/** Whether such a value can move to disk: a string, a JSON document, or a collection without pages. */
export function mayBeCold(typeByte: number): boolean {
  const isWhole = typeByte >>> 4 < ENCODING_PAGED && typeByte !== UNFINISHED_BYTES;
  return isWhole && COLD_TYPES.has(typeByte & TYPE_MASK);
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

// ---- Validation of small collections that come from a snapshot ----

const integer = new Int64();
const before = new Int64();

function isPackedHash(buffer: Uint8Array, start: number, end: number): boolean {
  const strings = countStrings(buffer, start, end);
  return strings > 0 && strings % 2 === 0;
}

function isPackedList(buffer: Uint8Array, start: number, end: number): boolean {
  const elements = start + PACKED_HEAD_BYTES;
  const count = elements < end ? countStrings(buffer, elements, end, true) : 0;
  return count > 0 && count === (buffer[start] | (buffer[start + 1] << 8));
}

function isPackedSortedSet(buffer: Uint8Array, start: number, end: number): boolean {
  return countStrings(buffer, start, end) > 0 && areScoredInOrder(buffer, start, end);
}

function isPackedSet(buffer: Uint8Array, start: number, end: number, encoding: number): boolean {
  if (encoding === ENCODING_PACKED) return countStrings(buffer, start, end) > 0;
  const width = widthOfEncoding(encoding);
  return (
    width > 0 && end > start && areIntegersInOrder(buffer, start, end, width, [before, integer])
  );
}

/** Whether every string has a score and sorts after its predecessor. The length prefixes must already be validated. */
function areScoredInOrder(buffer: Uint8Array, start: number, end: number): boolean {
  let beforeStart = start;
  let beforeEnd = start;
  for (let at = start; at < end; at = beforeEnd) {
    const from = startAt(buffer, at);
    const to = endAt(buffer, at);
    const isBehind = compareBytes(buffer, beforeStart, beforeEnd, buffer, from, to) < 0;
    if (to - from < SCORE_BYTES || !isBehind) return false;
    beforeStart = from;
    beforeEnd = to;
  }
  return true;
}
