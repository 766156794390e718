/**
 * Creates, reads, resizes and frees entries. It does not maintain the index, the expiry table or snapshots.
 *
 * A reference is the arena address of the entry's block. It stays valid until the entry is destroyed or moved. A narrow
 * entry fits into its block; a wide one keeps its value in an external Buffer (entry-layout.ts).
 */
import {
  CHUNK_SHIFT,
  UNIT_MASK,
  Arena,
  CACHE_LINE_WORDS,
  CLASS_BYTES,
  sizeClassOf,
} from "./arena.ts";
import {
  DATABASES,
  PARTITIONS,
  FLAG_EXPIRY,
  FLAG_WIDE,
  headerBytes,
  LENGTH_BITS,
  LENGTH_MASK,
  NARROW_CONTENT_BYTES_MAX,
  PARTITION_MASK,
  PARTITION_SHIFT,
  WORD_CLOCK,
  WORD_EXPIRY_NARROW,
  WORD_EXPIRY_WIDE,
  WORD_LENGTHS,
  WORD_META,
  WORD_WIDE_KEY_ID,
  WORD_WIDE_VALUE_LENGTH,
  type Stub,
  type StubOwner,
  type EntryFields,
} from "./entry-layout.ts";
import { copyBytes } from "./copy-bytes.ts";
import { assertInvariant } from "./errors.ts";
import { ExternalValues, WideEntries } from "./wide-entries.ts";

export class EntryStore {
  readonly arena: Arena;
  readonly external: ExternalValues = new ExternalValues();
  readonly wide: WideEntries;
  /** Maps a database to its partition, the number stored in its entries' flags. SWAPDB changes this mapping instead of the entries. */
  readonly #partitions: Uint8Array = Uint8Array.from(
    { length: PARTITIONS },
    (_, database) => database,
  );
  /** Maps a partition to its database. */
  readonly #databases: Uint8Array = Uint8Array.from(this.#partitions);
  /** The partition of the selected database, shifted to its position in the flags. */
  #partitionFlags = 0;

  /** A double and its two words, to read and write expiries without allocation. */
  readonly #double: Float64Array = new Float64Array(1);
  readonly #doubleWords: Uint32Array = new Uint32Array(this.#double.buffer);

  constructor(arena: Arena = new Arena(), stubs?: StubOwner) {
    this.arena = arena;
    this.wide = new WideEntries(arena, this.external, stubs);
  }

  get usedBytes(): number {
    return this.arena.usedBytes + this.external.usedBytes;
  }

  /** The selected database. `keyEquals` matches only its keys. */
  get database(): number {
    return this.#databases[this.#partitionFlags >>> PARTITION_SHIFT];
  }

  /** The mask keeps an out-of-range number from affecting the other flags. */
  set database(database: number) {
    this.#partitionFlags = this.#partitions[database & (PARTITIONS - 1)] << PARTITION_SHIFT;
  }

  databaseOf(ref: number): number {
    return this.#databases[this.partitionOf(ref)];
  }

  /** Unlike its database, an entry's partition does not change when databases are swapped. */
  partitionOf(ref: number): number {
    return (this.#meta(ref) & PARTITION_MASK) >>> PARTITION_SHIFT;
  }

  isFlushed(ref: number): boolean {
    return this.databaseOf(ref) >= DATABASES;
  }

  partitionOfDatabase(database: number): number {
    return this.#partitions[database];
  }

  /** Returns a copy of the current mapping from partition to database. */
  databaseOfPartition(): Uint8Array {
    return this.#databases.slice();
  }

  /** Swaps the contents of two databases. */
  exchange(first: number, second: number): void {
    const { database } = this;
    const partition = this.#partitions[first];
    this.#partitions[first] = this.#partitions[second]!;
    this.#partitions[second] = partition;
    this.#databases[this.#partitions[first]] = first;
    this.#databases[partition] = second;
    this.database = database;
  }

  /** Makes an entry with a copy of the key; its value has `valueLength` bytes of undefined content. */
  create(
    fields: EntryFields,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueLength: number,
  ): number {
    const keyLength = keyEnd - keyStart;
    if (keyLength + valueLength > NARROW_CONTENT_BYTES_MAX) {
      return this.createWide(fields, key, keyStart, keyEnd, valueLength);
    }
    const expiryFlag = fields.expireAtMs === 0 ? 0 : FLAG_EXPIRY;
    const flags = expiryFlag | (this.#partitions[fields.database] << PARTITION_SHIFT);
    const header = headerBytes(flags);
    const ref = this.arena.allocate(header + keyLength + valueLength);
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    words[word] = flags | (fields.typeByte << 8) | (fields.epoch << 16);
    words[word + WORD_CLOCK] = fields.accessClock;
    words[word + WORD_LENGTHS] = keyLength | (valueLength << LENGTH_BITS);
    if (expiryFlag !== 0) {
      this.#writeExpiry(words, word + WORD_EXPIRY_NARROW, fields.expireAtMs);
    }
    const buffer = this.arena.buffers[ref >>> CHUNK_SHIFT];
    copyBytes(key, keyStart, keyEnd, buffer, (word << 2) + header);
    return ref;
  }

  /** An external Buffer is only dereferenced, because a snapshot may still have to write it. */
  destroy(ref: number): void {
    const sizeBytes = this.blockContentBytes(ref);
    if (this.isWide(ref)) this.wide.freeExternals(ref);
    this.arena.free(ref, sizeBytes);
  }

  keyLength(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const lengths = words[word + WORD_LENGTHS];
    return (words[word] & FLAG_WIDE) === 0 ? lengths & LENGTH_MASK : lengths;
  }

  keyBuffer(ref: number): Buffer {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    if ((words[word] & FLAG_WIDE) !== 0) {
      const id = words[word + WORD_WIDE_KEY_ID];
      if (id !== 0) {
        return this.external.buffers[id];
      }
    }
    return this.arena.buffers[ref >>> CHUNK_SHIFT];
  }

  keyStart(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & FLAG_WIDE) !== 0 && words[word + WORD_WIDE_KEY_ID] !== 0) {
      return 0;
    }
    return (word << 2) + headerBytes(flags);
  }

  valueLength(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    return (words[word] & FLAG_WIDE) === 0
      ? words[word + WORD_LENGTHS] >>> LENGTH_BITS
      : words[word + WORD_WIDE_VALUE_LENGTH];
  }

  valueBuffer(ref: number): Buffer {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    return (words[word] & FLAG_WIDE) === 0
      ? this.arena.buffers[ref >>> CHUNK_SHIFT]
      : this.wide.valueBuffer(ref);
  }

  valueStart(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & FLAG_WIDE) !== 0) {
      return 0;
    }
    return (word << 2) + headerBytes(flags) + (words[word + WORD_LENGTHS] & LENGTH_MASK);
  }

  /** A view of the value, which is valid until the entry changes. */
  valueBytes(ref: number): Buffer {
    const start = this.valueStart(ref);
    return this.valueBuffer(ref).subarray(start, start + this.valueLength(ref));
  }

  /** Whether the value lies in a Buffer of its own. */
  isWide(ref: number): boolean {
    return (this.#meta(ref) & FLAG_WIDE) !== 0;
  }

  hasExpiry(ref: number): boolean {
    return (this.#meta(ref) & FLAG_EXPIRY) !== 0;
  }

  /** Unix ms; 0 when it has none. */
  expireAtMs(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & FLAG_EXPIRY) === 0) {
      return 0;
    }
    const at = word + ((flags & FLAG_WIDE) === 0 ? WORD_EXPIRY_NARROW : WORD_EXPIRY_WIDE);
    this.#doubleWords[0] = words[at]!;
    this.#doubleWords[1] = words[at + 1]!;
    return this.#double[0];
  }

  /** As in Redis, a key is still valid during the millisecond of its expiry. */
  isExpired(ref: number, nowMs: number): boolean {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    return (words[(ref & UNIT_MASK) << 1] & FLAG_EXPIRY) !== 0 && nowMs > this.expireAtMs(ref);
  }

  /** Only for an entry that has an expiry. */
  setExpireAtMs(ref: number, expireAtMs: number): void {
    const at = this.#expiryWord(ref);
    this.#writeExpiry(this.arena.words[ref >>> CHUNK_SHIFT], at, expireAtMs);
  }

  /** The entry's index in the expiry table (`VolatileTable`). The entry must have an expiry. */
  volatilePlace(ref: number): number {
    return this.arena.words[ref >>> CHUNK_SHIFT][this.#expiryWord(ref) + 2];
  }

  setVolatilePlace(ref: number, place: number): void {
    this.arena.words[ref >>> CHUNK_SHIFT][this.#expiryWord(ref) + 2] = place;
  }

  /** Encoding in the high nibble, type in the low one. */
  typeByte(ref: number): number {
    return (this.#meta(ref) >>> 8) & 0xff;
  }

  setTypeByte(ref: number, typeByte: number): void {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = ((ref & UNIT_MASK) << 1) + WORD_META;
    words[word] = (words[word] & 0xffff00ff) | (typeByte << 8);
  }

  epoch(ref: number): number {
    return this.#meta(ref) >>> 16;
  }

  setEpoch(ref: number, epoch: number): void {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = ((ref & UNIT_MASK) << 1) + WORD_META;
    words[word] = (words[word] & 0xffff) | (epoch << 16);
  }

  /** See access-clock.ts. */
  accessClock(ref: number): number {
    return this.arena.words[ref >>> CHUNK_SHIFT][((ref & UNIT_MASK) << 1) + WORD_CLOCK];
  }

  setAccessClock(ref: number, accessClock: number): void {
    this.arena.words[ref >>> CHUNK_SHIFT][((ref & UNIT_MASK) << 1) + WORD_CLOCK] = accessClock;
  }

  /** The size of the entry's block and external Buffers. */
  entryBytes(ref: number): number {
    const bytes = CLASS_BYTES[sizeClassOf(this.blockContentBytes(ref))];
    return this.isWide(ref) ? bytes + this.wide.externalBytes(ref) : bytes;
  }

  /** The part of `entryBytes` that is spare capacity, which depends on the value's history. */
  idleBytes(ref: number): number {
    return this.isWide(ref) ? this.wide.idleBytes(ref) : 0;
  }

  /** Bytes in use in its block. */
  blockContentBytes(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & FLAG_WIDE) !== 0) return this.wide.blockContentBytes(ref);
    const lengths = words[word + WORD_LENGTHS];
    return headerBytes(flags) + (lengths & LENGTH_MASK) + (lengths >>> LENGTH_BITS);
  }

  /** Prefetches the first two cache lines at the entry's address, which may extend into the next block. */
  firstWords(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    return words[word] ^ words[Math.min(word + CACHE_LINE_WORDS, words.length - 1)];
  }

  keyEquals(ref: number, key: Uint8Array, start: number, end: number): boolean {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & PARTITION_MASK) !== this.#partitionFlags) {
      return false;
    }
    if ((flags & FLAG_WIDE) !== 0) {
      return this.compareKey(ref, key, start, end) === 0;
    }
    const length = end - start;
    if ((words[word + WORD_LENGTHS] & LENGTH_MASK) !== length) {
      return false;
    }
    // Headers are whole words long, so the key begins at a word.
    let keyWord = word + (headerBytes(flags) >>> 2);
    const wordsEnd = start + (length & ~3);
    let at = start;
    for (; at < wordsEnd; at += 4, keyWord += 1) {
      const given = key[at] | (key[at + 1] << 8) | (key[at + 2] << 16) | (key[at + 3] << 24);
      if ((words[keyWord] | 0) !== given) {
        return false;
      }
    }
    // The last word is read only if the key extends into it, because the block may end at the end of the chunk.
    for (let shift = 0; at < end; at += 1, shift += 8) {
      if (((words[keyWord] >>> shift) & 0xff) !== key[at]) {
        return false;
      }
    }
    return true;
  }

  /** `keyEquals` for a store in which every key is a 48-bit little-endian number. */
  keyIsNumber(ref: number, low: number, high: number): boolean {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const keyWord = word + (headerBytes(words[word]) >>> 2);
    return (words[keyWord] | 0) === low && (words[keyWord + 1] & 0xffff) === high;
  }

  /** The low 32 bits of a numeric key. */
  keyNumberLow(ref: number): number {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    return words[word + (headerBytes(words[word]) >>> 2)] | 0;
  }

  /** Orders an entry's key and a range bytewise: below 0, 0 or above 0. */
  compareKey(ref: number, key: Uint8Array, start: number, end: number): number {
    const from = this.keyStart(ref);
    return this.keyBuffer(ref).compare(key, start, end, from, from + this.keyLength(ref));
  }

  /** Copies `source[start, end)` into the value at offset `at`. The ranges may overlap. */
  writeValue(ref: number, source: Uint8Array, start: number, end: number, at = 0): void {
    copyBytes(source, start, end, this.valueBuffer(ref), this.valueStart(ref) + at);
  }

  /** Changes the value length of a narrow entry in place. Returns false if the entry is wide or would need another size class. */
  tryReplaceNarrow(ref: number, valueLength: number): boolean {
    const words = this.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    if ((flags & FLAG_WIDE) !== 0) {
      return false;
    }
    const lengths = words[word + WORD_LENGTHS];
    const keyLength = lengths & LENGTH_MASK;
    if (keyLength + valueLength > NARROW_CONTENT_BYTES_MAX) {
      return false;
    }
    const rest = headerBytes(flags) + keyLength;
    if (sizeClassOf(rest + valueLength) !== sizeClassOf(rest + (lengths >>> LENGTH_BITS))) {
      return false;
    }
    words[word + WORD_LENGTHS] = keyLength | (valueLength << LENGTH_BITS);
    return true;
  }

  /**
   * Resizes the value and returns the entry, which may have moved. Existing bytes are kept and new ones are uninitialized. `mayWriteBuffer`
   * is false if a snapshot holds the value's external Buffer; the entry then gets a copy.
   */
  resizeValue(ref: number, valueLength: number, mayWriteBuffer: boolean): number {
    if (this.tryReplaceNarrow(ref, valueLength)) {
      return ref;
    }
    if (this.isWide(ref) && this.keyLength(ref) + valueLength > NARROW_CONTENT_BYTES_MAX) {
      this.wide.resizeValue(ref, valueLength, mayWriteBuffer);
      return ref;
    }
    const keyStart = this.keyStart(ref);
    const keyEnd = keyStart + this.keyLength(ref);
    const fields = this.fieldsOf(ref, this.expireAtMs(ref));
    const moved = this.create(fields, this.keyBuffer(ref), keyStart, keyEnd, valueLength);
    const kept = Math.min(valueLength, this.valueLength(ref));
    const valueStart = this.valueStart(ref);
    this.writeValue(moved, this.valueBuffer(ref), valueStart, valueStart + kept);
    this.finishMove(ref, moved);
    return moved;
  }

  /** Sets the expiry, or removes it for 0. Returns the entry, which may have moved. */
  changeExpiry(ref: number, expireAtMs: number): number {
    if (this.hasExpiry(ref) === (expireAtMs !== 0)) {
      if (expireAtMs !== 0) {
        this.setExpireAtMs(ref, expireAtMs);
      }
      return ref;
    }
    const keyStart = this.keyStart(ref);
    const keyEnd = keyStart + this.keyLength(ref);
    const fields = this.fieldsOf(ref, expireAtMs);
    const key = this.keyBuffer(ref);
    if (this.isWide(ref)) return this.moveWide(ref, fields, key, keyStart, keyEnd);
    const moved = this.create(fields, key, keyStart, keyEnd, this.valueLength(ref));
    const valueStart = this.valueStart(ref);
    const valueEnd = valueStart + this.valueLength(ref);
    this.writeValue(moved, this.valueBuffer(ref), valueStart, valueEnd);
    this.destroy(ref);
    return moved;
  }

  /** Replaces a wide entry by one with these fields and this key, which takes over the value's Buffer or stub. */
  moveWide(ref: number, fields: EntryFields, key: Uint8Array, start: number, end: number): number {
    const value = this.wide.isCold(ref) ? this.wide.stubOf(ref) : 0;
    const moved = this.createWide(fields, key, start, end, value);
    this.wide.moveValue(ref, moved);
    this.destroy(ref);
    return moved;
  }

  #meta(ref: number): number {
    return this.arena.words[ref >>> CHUNK_SHIFT][(ref & UNIT_MASK) << 1];
  }

  fieldsOf(ref: number, expireAtMs: number): EntryFields {
    return {
      database: this.databaseOf(ref),
      typeByte: this.typeByte(ref),
      epoch: this.epoch(ref),
      accessClock: this.accessClock(ref),
      expireAtMs,
    };
  }

  /** Copies the position in the expiry table, where the caller must then store the new reference. */
  finishMove(ref: number, moved: number): void {
    if (this.hasExpiry(ref)) {
      this.setVolatilePlace(moved, this.volatilePlace(ref));
    }
    this.destroy(ref);
  }

  /** `value` is the value's length, or a stub for a cold entry. */
  createWide(
    fields: EntryFields,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: number | Stub,
  ): number {
    const expiryFlag = fields.expireAtMs === 0 ? 0 : FLAG_EXPIRY;
    const flags = expiryFlag | (this.#partitions[fields.database] << PARTITION_SHIFT);
    const ref = this.wide.create(fields, flags, key, keyStart, keyEnd, value);
    if (expiryFlag !== 0) {
      this.setExpireAtMs(ref, fields.expireAtMs);
    }
    return ref;
  }

  #expiryWord(ref: number): number {
    const flags = this.#meta(ref);
    assertInvariant((flags & FLAG_EXPIRY) !== 0, "an entry without expiry is asked for it");
    const at = (flags & FLAG_WIDE) === 0 ? WORD_EXPIRY_NARROW : WORD_EXPIRY_WIDE;
    return ((ref & UNIT_MASK) << 1) + at;
  }

  #writeExpiry(words: Uint32Array, at: number, expireAtMs: number): void {
    this.#double[0] = expireAtMs;
    words[at] = this.#doubleWords[0]!;
    words[at + 1] = this.#doubleWords[1]!;
  }
}
