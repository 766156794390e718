/**
 * The value of a stream's key: its tree roots, and the metadata that Redis keeps for a stream.
 *
 *   | rows | sizes | groups | entries 48 bits | entries ever added 64 bits | last id | first id | highest id deleted |
 *
 * `rows` maps the first ID of each row (a Redis stream node) to its entries, `sizes` maps the same IDs to the rows'
 * counters, and `groups` maps names to consumer groups. The root of a fourth tree follows once the stream has used
 * idempotent IDs (`idempotent-ids.ts`, feature level 10).
 */
import { ENCODING_PAGED } from "../collection-entries.ts";
import type { EntryRef } from "../../entries/ports.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import { wordsOf } from "../../entries/copy-bytes.ts";
import {
  PAGE_ID_BYTES,
  readPageId,
  writePageId,
  TREE_ROOT_BYTES,
  TreeRoot,
} from "../../pages/tree-root.ts";
import { STREAM_ID_BYTES, StreamId } from "./stream-id.ts";
import { ValueType } from "../value-type.ts";

/** A signed 64-bit counter. It is a number while that is exact, as it is in practice, and a BigInt otherwise. */
export type Counter = number | bigint;

export const COUNTER_BYTES = 8;
const TWO_32 = 0x100000000;
/** The bound on the high word of integers that a number represents exactly. */
const SAFE_HIGH_MAX = 0x200000;

export function readCounter(buffer: Buffer, at: number): Counter {
  const high = buffer.readInt32LE(at + 4);
  return high >= -SAFE_HIGH_MAX && high < SAFE_HIGH_MAX
    ? high * TWO_32 + buffer.readUInt32LE(at)
    : buffer.readBigInt64LE(at);
}

export function writeCounter(buffer: Buffer, at: number, value: Counter): void {
  if (typeof value === "bigint") {
    buffer.writeBigInt64LE(value, at);
    return;
  }
  buffer.writeInt32LE(Math.floor(value / TWO_32), at + 4);
  buffer.writeUInt32LE(value >>> 0, at);
}

/** Wraps around, as Redis' counters do. */
export function addCounters(left: Counter, right: Counter): Counter {
  if (typeof left === "number" && typeof right === "number") {
    const sum = left + right;
    if (Number.isSafeInteger(sum)) return sum;
  }
  const wrapped = BigInt.asIntN(64, BigInt(left) + BigInt(right));
  return Number.isSafeInteger(Number(wrapped)) ? Number(wrapped) : wrapped;
}

export function subtractCounters(left: Counter, right: Counter): Counter {
  return addCounters(left, -right);
}

export const STREAM_TYPE_BYTE: number = (ENCODING_PAGED << 4) | ValueType.Stream;

const OFFSET_LENGTH: number = 3 * TREE_ROOT_BYTES;
const OFFSET_ADDED: number = OFFSET_LENGTH + PAGE_ID_BYTES;
const OFFSET_IDS: number = OFFSET_ADDED + COUNTER_BYTES;
export const STREAM_HEAD_BYTES: number = OFFSET_IDS + 3 * STREAM_ID_BYTES;
export const LONG_STREAM_HEAD_BYTES: number = STREAM_HEAD_BYTES + TREE_ROOT_BYTES;

export class StreamHead {
  ref: EntryRef = 0;
  readonly rows: TreeRoot = new TreeRoot();
  readonly sizes: TreeRoot = new TreeRoot();
  readonly groups: TreeRoot = new TreeRoot();
  readonly idempotentIds: TreeRoot = new TreeRoot();
  /** The number of entries, excluding deleted ones. */
  length = 0;
  /** The number of entries ever added, unless XSETID has overridden it. */
  added: Counter = 0;
  readonly lastId: StreamId = new StreamId();
  /** The ID of the first remaining entry, or 0-0 if the stream is empty. */
  readonly firstId: StreamId = new StreamId();
  readonly maxDeletedId: StreamId = new StreamId();

  clear(): void {
    this.rows.clear();
    this.sizes.clear();
    this.groups.clear();
    this.idempotentIds.clear();
    this.length = 0;
    this.added = 0;
    this.lastId.toFirst();
    this.firstId.toFirst();
    this.maxDeletedId.toFirst();
  }

  read(live: LiveEntries, ref: EntryRef): this {
    const { entries } = live.store;
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    this.ref = ref;
    this.rows.read(buffer, start);
    this.sizes.read(buffer, start + TREE_ROOT_BYTES);
    this.groups.read(buffer, start + 2 * TREE_ROOT_BYTES);
    if (entries.valueLength(ref) === STREAM_HEAD_BYTES) this.idempotentIds.clear();
    else this.idempotentIds.read(buffer, start + STREAM_HEAD_BYTES);
    this.length = readPageId(buffer, start + OFFSET_LENGTH);
    this.added = readCounter(buffer, start + OFFSET_ADDED);
    const words = wordsOf(buffer);
    this.lastId.copyWords(words, start + OFFSET_IDS);
    this.firstId.copyWords(words, start + OFFSET_IDS + STREAM_ID_BYTES);
    this.maxDeletedId.copyWords(words, start + OFFSET_IDS + 2 * STREAM_ID_BYTES);
    return this;
  }

  /** Writes the head back to the entry from which it was read. */
  write(live: LiveEntries): void {
    const { entries } = live.store;
    const isLong = this.idempotentIds.count > 0;
    if (isLong && entries.valueLength(this.ref) === STREAM_HEAD_BYTES) {
      this.ref = live.resizeValue(this.ref, LONG_STREAM_HEAD_BYTES);
    }
    const { ref } = this;
    live.prepareWrite(ref);
    live.meter?.claimPages?.(ref);
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    this.rows.write(buffer, start);
    this.sizes.write(buffer, start + TREE_ROOT_BYTES);
    this.groups.write(buffer, start + 2 * TREE_ROOT_BYTES);
    if (isLong) this.idempotentIds.write(buffer, start + STREAM_HEAD_BYTES);
    writePageId(buffer, start + OFFSET_LENGTH, this.length);
    writeCounter(buffer, start + OFFSET_ADDED, this.added);
    const words = wordsOf(buffer);
    this.lastId.writeWordsTo(words, start + OFFSET_IDS);
    this.firstId.writeWordsTo(words, start + OFFSET_IDS + STREAM_ID_BYTES);
    this.maxDeletedId.writeWordsTo(words, start + OFFSET_IDS + 2 * STREAM_ID_BYTES);
  }
}
