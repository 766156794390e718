/**
 * Handles wide entries: those too large for a block of the arena, whose value, and perhaps key, has a Buffer of its
 * own, and cold ones, whose value is on disk. `entry-layout.ts` describes their extra header words.
 */
import { assertInvariant } from "./errors.ts";
import { CHUNK_SHIFT, UNIT_MASK, type Arena } from "./arena.ts";
import {
  readStub,
  STUB_BYTES,
  stubSegmentId,
  writeStub,
  FLAG_COLD,
  FLAG_WIDE,
  headerBytes,
  WIDE_INLINE_KEY_BYTES_MAX,
  WORD_CLOCK,
  WORD_LENGTHS,
  WORD_WIDE_KEY_ID,
  WORD_WIDE_VALUE_ID,
  WORD_WIDE_VALUE_LENGTH,
  type Stub,
  type StubOwner,
  type EntryFields,
} from "./entry-layout.ts";
import { copyBytes } from "./copy-bytes.ts";

/** V8's overhead for a Buffer plus its slot in the table, measured on Node 22. */
export const EXTERNAL_OVERHEAD_BYTES = 200;

const EMPTY = Buffer.alloc(0);

/**
 * Keys and values too long for a block: each has a Buffer of its own, named by a number that the entry holds.
 *
 * A Buffer here may also be held by a snapshot that has not written it yet; it is then never changed in place, but
 * replaced (see `snapshot-writer.ts`).
 */
export class ExternalValues {
  /** By id; 0 is never given out, a free id holds an empty Buffer. */
  readonly buffers: Buffer[] = [EMPTY];
  /** The part of `usedBytes` that is spare capacity of values. `WideEntries` maintains it. */
  idleBytes = 0;
  #freeIds: number[] = [];
  usedBytes = 0;
  #count = 0;

  /** Makes a Buffer of undefined content and returns its id. */
  allocate(capacityBytes: number): number {
    return this.adopt(Buffer.allocUnsafeSlow(capacityBytes));
  }

  /** Takes ownership of a Buffer and returns its ID. */
  adopt(buffer: Buffer): number {
    const id = this.#freeIds.pop() ?? this.buffers.length;
    this.buffers[id] = buffer;
    this.usedBytes += buffer.length + EXTERNAL_OVERHEAD_BYTES;
    this.#count += 1;
    return id;
  }

  free(id: number): void {
    const buffer = this.buffers[id];
    assertInvariant(id !== 0 && buffer.length > 0, "an external value is freed twice");
    this.usedBytes -= buffer.length + EXTERNAL_OVERHEAD_BYTES;
    this.#count -= 1;
    this.buffers[id] = EMPTY;
    if (this.#count === 0) {
      this.buffers.length = 1;
      this.#freeIds = [];
    } else {
      this.#freeIds.push(id);
    }
  }

  /** Throws if the accounting does not match `ids`, the set of IDs in use. For tests. */
  checkInvariants(ids: ReadonlySet<number>): void {
    let usedBytes = 0;
    for (const id of ids) {
      assertInvariant(this.buffers[id].length > 0, "an entry names a freed external value");
      usedBytes += this.buffers[id].length + EXTERNAL_OVERHEAD_BYTES;
    }
    assertInvariant(ids.size === this.#count, "an external value belongs to no entry");
    assertInvariant(usedBytes === this.usedBytes, "the bytes of external values are counted wrong");
  }
}

/** A value that has grown is likely to grow again, so it gets its length divided by this as spare capacity. */
const GROWTH_SLACK_DIVISOR = 8;

export class WideEntries {
  /** The number of cold entries. */
  coldCount = 0;
  readonly #arena: Arena;
  readonly #external: ExternalValues;
  readonly #stubs: StubOwner | undefined;

  /** Without `stubs`, no entry may be cold. */
  constructor(arena: Arena, external: ExternalValues, stubs?: StubOwner) {
    this.#stubs = stubs;
    this.#arena = arena;
    this.#external = external;
  }

  /**
   * Creates an entry, which is cold if `value` is a stub instead of a length. If `narrowFlags` has the expiry flag, space is reserved and
   * the caller writes the expiry.
   */
  create(
    fields: EntryFields,
    narrowFlags: number,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: number | Stub,
  ): number {
    const isCold = typeof value !== "number";
    const valueLength = isCold ? value.lengthBytes : value;
    const keyLength = keyEnd - keyStart;
    const keyInline = keyLength <= WIDE_INLINE_KEY_BYTES_MAX;
    const flags = FLAG_WIDE | (isCold ? FLAG_COLD : 0) | narrowFlags;
    const header = headerBytes(flags);
    const ref = this.#arena.allocate(
      header + (keyInline ? keyLength : 0) + (isCold ? STUB_BYTES : 0),
    );
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    words[word] = flags | (fields.typeByte << 8) | (fields.epoch << 16);
    words[word + WORD_CLOCK] = fields.accessClock;
    words[word + WORD_LENGTHS] = keyLength;
    words[word + WORD_WIDE_VALUE_LENGTH] = valueLength;
    words[word + WORD_WIDE_VALUE_ID] =
      isCold || valueLength === 0 ? 0 : this.#external.allocate(valueLength);
    if (keyInline) {
      words[word + WORD_WIDE_KEY_ID] = 0;
      const buffer = this.#arena.buffers[ref >>> CHUNK_SHIFT];
      copyBytes(key, keyStart, keyEnd, buffer, (word << 2) + header);
    } else {
      const id = this.#external.allocate(keyLength);
      words[word + WORD_WIDE_KEY_ID] = id;
      copyBytes(key, keyStart, keyEnd, this.#external.buffers[id], 0);
    }
    if (isCold) {
      writeStub(value, this.#arena.buffers[ref >>> CHUNK_SHIFT], this.#stubStart(ref));
      this.#stubs!.retain(value);
      this.coldCount += 1;
    }
    return ref;
  }

  /** Any entry may be passed. */
  isCold(ref: number): boolean {
    return (this.#arena.words[ref >>> CHUNK_SHIFT][(ref & UNIT_MASK) << 1] & FLAG_COLD) !== 0;
  }

  stubOf(ref: number): Stub {
    return readStub(this.#arena.buffers[ref >>> CHUNK_SHIFT], this.#stubStart(ref));
  }

  segmentIdOf(ref: number): number {
    return stubSegmentId(this.#arena.buffers[ref >>> CHUNK_SHIFT], this.#stubStart(ref));
  }

  #stubStart(ref: number): number {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    return (word << 2) + headerBytes(words[word]) + words[word + WORD_LENGTHS];
  }

  /** The value of a cold entry may have to be read from disk, and must not be modified. */
  valueBuffer(ref: number): Buffer {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    if ((words[word] & FLAG_COLD) !== 0) return this.#stubs!.read(this.stubOf(ref), ref, this);
    return this.#external.buffers[words[word + WORD_WIDE_VALUE_ID]];
  }

  /** The bytes in use in the entry's block. */
  blockContentBytes(ref: number): number {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const keyBytes = words[word + WORD_WIDE_KEY_ID] === 0 ? words[word + WORD_LENGTHS] : 0;
    return headerBytes(words[word]) + keyBytes + (this.isCold(ref) ? STUB_BYTES : 0);
  }

  /** Hands a value to another wide entry that has none. */
  moveValue(from: number, to: number): void {
    const fromWords = this.#arena.words[from >>> CHUNK_SHIFT];
    const fromWord = (from & UNIT_MASK) << 1;
    const toWords = this.#arena.words[to >>> CHUNK_SHIFT];
    const toWord = (to & UNIT_MASK) << 1;
    toWords[toWord + WORD_WIDE_VALUE_ID] = fromWords[fromWord + WORD_WIDE_VALUE_ID];
    toWords[toWord + WORD_WIDE_VALUE_LENGTH] = fromWords[fromWord + WORD_WIDE_VALUE_LENGTH];
    fromWords[fromWord + WORD_WIDE_VALUE_ID] = 0;
    fromWords[fromWord + WORD_WIDE_VALUE_LENGTH] = 0;
  }

  /** Gives a wide entry that has no value the first `length` bytes of `buffer`, without a copy. */
  adoptValue(ref: number, buffer: Buffer, length: number): void {
    if (buffer.length === 0) return;
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    words[word + WORD_WIDE_VALUE_ID] = this.#external.adopt(buffer);
    words[word + WORD_WIDE_VALUE_LENGTH] = length;
    this.#external.idleBytes += this.idleBytes(ref);
  }

  /** Resizes the value. The Buffer is reused if it is writable, large enough, and at least half used afterwards. */
  resizeValue(ref: number, valueLength: number, mayWriteBuffer: boolean): void {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const id = words[word + WORD_WIDE_VALUE_ID];
    const old = this.#external.buffers[id];
    const oldLength = words[word + WORD_WIDE_VALUE_LENGTH];
    this.#external.idleBytes -= old.length - oldLength;
    const fits = valueLength <= old.length && valueLength * 2 >= old.length;
    if (!fits || !(mayWriteBuffer || valueLength === 0)) {
      words[word + WORD_WIDE_VALUE_ID] = this.#resizedCopy(old, oldLength, valueLength);
      this.#freeExternal(id);
    }
    words[word + WORD_WIDE_VALUE_LENGTH] = valueLength;
    this.#external.idleBytes += this.idleBytes(ref);
  }

  /** Extends the value in place if its Buffer is large enough, and otherwise copies it to a Buffer of `capacityBytes`. */
  extend(ref: number, valueLength: number, capacityBytes: number): void {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const id = words[word + WORD_WIDE_VALUE_ID];
    const old = this.#external.buffers[id];
    this.#external.idleBytes -= this.idleBytes(ref);
    if (valueLength > old.length) {
      const larger = this.#external.allocate(capacityBytes);
      old.copy(this.#external.buffers[larger], 0, 0, words[word + WORD_WIDE_VALUE_LENGTH]);
      words[word + WORD_WIDE_VALUE_ID] = larger;
      this.#freeExternal(id);
    }
    words[word + WORD_WIDE_VALUE_LENGTH] = valueLength;
    this.#external.idleBytes += this.idleBytes(ref);
  }

  /** The IDs of the entry's external key and value, if any. */
  externalIds(ref: number): number[] {
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const ids = [words[word + WORD_WIDE_KEY_ID], words[word + WORD_WIDE_VALUE_ID]];
    return ids.filter((id) => id !== 0);
  }

  /** The size of the entry's external Buffers. */
  externalBytes(ref: number): number {
    let bytes = 0;
    for (const id of this.externalIds(ref)) {
      bytes += this.#external.buffers[id].length + EXTERNAL_OVERHEAD_BYTES;
    }
    return bytes;
  }

  /** The spare capacity of the value's Buffer. A node that restored the entry from a snapshot has none. */
  idleBytes(ref: number): number {
    if (this.isCold(ref)) return 0;
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const { length } = this.#external.buffers[words[word + WORD_WIDE_VALUE_ID]];
    return length - words[word + WORD_WIDE_VALUE_LENGTH];
  }

  freeExternals(ref: number): void {
    if (this.isCold(ref)) {
      this.coldCount -= 1;
      return this.#stubs!.release(this.stubOf(ref));
    }
    const words = this.#arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    this.#external.idleBytes -= this.idleBytes(ref);
    this.#freeExternal(words[word + WORD_WIDE_KEY_ID]);
    this.#freeExternal(words[word + WORD_WIDE_VALUE_ID]);
  }

  /** Copies `old` to a new Buffer, with spare capacity if the value grows. Returns its ID, or 0 for an empty value. */
  #resizedCopy(old: Buffer, oldLength: number, valueLength: number): number {
    if (valueLength === 0) {
      return 0;
    }
    const grows = valueLength > oldLength && oldLength > 0;
    const room = grows ? Math.floor(valueLength / GROWTH_SLACK_DIVISOR) : 0;
    const id = this.#external.allocate(valueLength + room);
    old.copy(this.#external.buffers[id], 0, 0, Math.min(oldLength, valueLength));
    return id;
  }

  #freeExternal(id: number): void {
    if (id !== 0) {
      this.#external.free(id);
    }
  }
}
