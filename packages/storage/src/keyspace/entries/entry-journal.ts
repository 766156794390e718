/**
 * Records the entries of one store as they were before a request first changed them, so that `rollBack` can restore them. Images are
 * kept by key, because entries move. A value in a Buffer of its own is retained instead of copied.
 */
import { CHUNK_SHIFT, UNIT_MASK } from "./arena.ts";
import {
  FLAG_EXPIRY,
  FLAG_WIDE,
  headerBytes,
  LENGTH_BITS,
  LENGTH_MASK,
  PARTITION_MASK,
  PARTITION_SHIFT,
  WIDE_INLINE_KEY_BYTES_MAX,
  WORD_CLOCK,
  WORD_LENGTHS,
  type Stub,
} from "./entry-layout.ts";
import type { EntryStore } from "./entry-store.ts";
import type { EntryRef } from "./ports.ts";
import type { Store } from "./store.ts";
import { copyWords, wordsOf } from "./copy-bytes.ts";

/** About what V8 needs for an image or a patch, besides its bytes. */
const RECORD_BYTES = 160;
const CHUNK_BYTES: number = 64 * 1024;
const WORD_COPIED_BYTES_MAX = 160;
/** This many images are reused from request to request. */
const KEPT_IMAGES_MAX = 128;
/** Up to this many images are searched one by one, which is faster than hashing the key. */
const LISTED_IMAGES_MAX = 16;
/** The type byte in the image of a key that did not exist. */
const ABSENT = -1;
/** Before the stamps start over, all pages lose theirs. */
const STAMP_MAX: number = 2 ** 30 - 2;

/** The memory of a request's journal. Both figures follow from the replicated state and the commands, so all replicas agree on them. */
export interface JournalSize {
  /** Copies, which are additional memory. */
  copiedBytes: number;
  /** Values that have left the data, but stay in memory until the request ends. */
  retainedBytes: number;
}

interface LongValue {
  readonly buffer: Buffer;
  readonly length: number;
  /** The former bytes of the ranges that were overwritten in `buffer`, oldest first. */
  readonly patches: { readonly at: number; readonly bytes: Buffer }[];
  patchedBytes: number;
  /** The entry may have given up `buffer`, or have replaced all of its bytes. */
  isRetired: boolean;
}

class Image {
  partition = 0;
  typeByte = ABSENT;
  accessClock = 0;
  expireAtMs = 0.5;
  /** This chunk holds the key in `[start, keyEnd)`, followed by a short value up to `end`. */
  chunk = 0;
  start = 0;
  keyEnd = 0;
  end = 0;
  stub: Stub | null = null;
  long: LongValue | null = null;
}

/** What the journal needs from `LiveEntries`. */
export interface JournaledEntries {
  readonly store: Store;
  readonly hasher: { hash(buffer: Uint8Array, start: number, end: number): number };
  readonly epochs: { readonly current: number };
  hashOf(ref: EntryRef): number;
  makeRoom(): void;
  forget(ref: EntryRef): void;
  putInPlace(hash: number, replaced: EntryRef, made: EntryRef): void;
}

export class EntryJournal {
  readonly #live: JournaledEntries;
  readonly #size: JournalSize;
  /**
   * Pages have no use for their access clock, so a recorded page gets this number there, plus 1 if it is new. That spares the search
   * for its image. It is 0 in the journal of keys.
   */
  #stamp: number;
  readonly #images: Image[] = [];
  #count = 0;
  #byHash: Map<number, Image[]> | null = null;
  #retained: Set<Buffer> | null = null;
  /** The first chunk serves request after request. */
  readonly #chunks: Buffer[] = [];
  #view: DataView = new DataView(new ArrayBuffer(0));
  /** The used and the total size of the last chunk. */
  #usedBytes = 0;
  #capacityBytes = -1;

  constructor(live: JournaledEntries, size: JournalSize, kind: "keys" | "pages") {
    this.#live = live;
    this.#size = size;
    this.#stamp = kind === "pages" ? 2 : 0;
  }

  /** Call this before an entry is modified, moved or removed. */
  preserve({ entries }: Store, ref: EntryRef): void {
    const stamp = this.#stamp;
    if (stamp !== 0 && (entries.accessClock(ref) & ~1) === stamp) return;
    const { long } =
      (stamp === 0 ? this.#find(entries, ref) : undefined) ?? this.#add(entries, ref, true);
    if (long === null || long.isRetired) return;
    long.isRetired = true;
    this.#size.retainedBytes += long.length;
  }

  /**
   * `preserve` for a change of a key that keeps its value, apart from the bytes `[from, to)` and any new ones at its end. Returns
   * whether that change may be made in the value's own Buffer.
   */
  preservePart({ entries }: Store, ref: EntryRef, from: number, to: number): boolean {
    const { long } = this.#find(entries, ref) ?? this.#add(entries, ref, true);
    if (!entries.isWide(ref) || entries.wide.isCold(ref)) return true;
    const buffer = entries.valueBuffer(ref);
    if (long === null || long.isRetired) return !this.retains(buffer);
    let [at, end] = [from, Math.min(to, long.length)];
    if (long.patchedBytes > long.length || at >= end) return true;
    long.patchedBytes += RECORD_BYTES + end - at;
    // Once the patches would outgrow the value, a last one covers all of it.
    if (long.patchedBytes > long.length) [at, end] = [0, long.length];
    this.#size.copiedBytes += RECORD_BYTES + end - at;
    // Whether the entry still has the same Buffer differs between nodes, so the size must not depend on it.
    if (buffer === long.buffer)
      long.patches.push({ at, bytes: Buffer.from(buffer.subarray(at, end)) });
    return true;
  }

  /** Call this when an entry was created for a key that had none. A page whose number was freed in this request gets a second image. */
  noteNew({ entries }: Store, ref: EntryRef): void {
    if (this.#stamp !== 0 || this.#find(entries, ref) === undefined) this.#add(entries, ref, false);
  }

  /** Whether this page has an image. */
  hasPage({ entries }: Store, ref: EntryRef): boolean {
    return (entries.accessClock(ref) & ~1) === this.#stamp;
  }

  /** Whether the request has created this page. */
  isNew({ entries }: Store, ref: EntryRef): boolean {
    return entries.accessClock(ref) === this.#stamp + 1;
  }

  /** Whether `buffer` must not be changed in place. */
  retains(buffer: Buffer): boolean {
    return this.#retained !== null && this.#retained.has(buffer);
  }

  /** Restores all recorded keys. The entries must no longer report to this journal. */
  rollBack(): void {
    const live = this.#live;
    const { entries, index, volatile } = live.store;
    const selected = entries.database;
    const databases = entries.databaseOfPartition();
    const images = this.#images.slice(0, this.#count);
    // All removals come first, so that the arena never holds more than it did before or after the request.
    for (const image of images) {
      entries.database = databases[image.partition];
      const { chunk, start, keyEnd } = image;
      const ref = index.find(this.#hashOf(image), this.#chunks[chunk], start, keyEnd);
      if (ref !== 0) live.forget(ref);
    }
    entries.database = selected;
    for (const image of images) {
      if (image.typeByte === ABSENT) continue;
      live.makeRoom();
      const ref = this.#recreate(image, databases[image.partition]);
      if (image.expireAtMs !== 0) volatile.add(ref, image.expireAtMs);
      live.putInPlace(this.#hashOf(image), 0, ref);
    }
  }

  clear(): void {
    if (this.#count === 0) return;
    if (this.#stamp !== 0) this.#nextStamp();
    if (this.#count > KEPT_IMAGES_MAX) this.#images.length = KEPT_IMAGES_MAX;
    if (this.#retained !== null) for (const image of this.#images) image.long = null;
    this.#byHash = this.#retained = null;
    this.#count = this.#usedBytes = 0;
    if (this.#chunks.length === 1) return;
    this.#chunks.length = 1;
    this.#view = wordsOf(this.#chunks[0]);
    this.#capacityBytes = CHUNK_BYTES;
  }

  #nextStamp(): void {
    this.#stamp = (this.#stamp % STAMP_MAX) + 2;
    if (this.#stamp > 2) return;
    const { index, entries } = this.#live.store;
    index.forEach((ref) => entries.setAccessClock(ref, 0));
  }

  #find(entries: EntryStore, ref: EntryRef): Image | undefined {
    const images = this.#byHash === null ? this.#images : this.#byHash.get(this.#live.hashOf(ref));
    if (this.#count === 0 || images === undefined) return undefined;
    const partition = entries.partitionOf(ref);
    const length = entries.keyLength(ref);
    for (let at = (this.#byHash === null ? this.#count : images.length) - 1; at >= 0; at -= 1) {
      const image = images[at];
      if (image.keyEnd - image.start !== length || image.partition !== partition) continue;
      const bytes = this.#chunks[image.chunk];
      const key = entries.keyBuffer(ref);
      const distance = entries.keyStart(ref) - image.start;
      // The keys of one request tend to differ at their ends.
      let byte = image.keyEnd - 1;
      while (byte >= image.start && bytes[byte] === key[byte + distance]) byte -= 1;
      if (byte < image.start) return image;
    }
    return undefined;
  }

  #add(entries: EntryStore, ref: EntryRef, existed: boolean): Image {
    // The header is read once, because the accessors would each locate it again.
    const words = entries.arena.words[ref >>> CHUNK_SHIFT];
    const word = (ref & UNIT_MASK) << 1;
    const flags = words[word];
    const lengths = words[word + WORD_LENGTHS];
    const isWide = (flags & FLAG_WIDE) !== 0;
    const keyLength = isWide ? lengths : lengths & LENGTH_MASK;
    const length = keyLength + (existed && !isWide ? lengths >>> LENGTH_BITS : 0);
    if (this.#usedBytes + length > this.#capacityBytes) this.#addChunk(length);
    if (this.#count === this.#images.length) this.#images.push(new Image());
    const image = this.#images[this.#count++];
    image.partition = (flags & PARTITION_MASK) >>> PARTITION_SHIFT;
    image.typeByte = existed ? (flags >>> 8) & 0xff : ABSENT;
    image.accessClock = words[word + WORD_CLOCK];
    image.expireAtMs = (flags & FLAG_EXPIRY) === 0 ? 0 : entries.expireAtMs(ref);
    image.chunk = this.#chunks.length - 1;
    image.start = this.#usedBytes;
    image.keyEnd = image.start + keyLength;
    image.end = image.start + length;
    image.stub = image.long = null;
    this.#copy(entries, ref, (word << 2) + headerBytes(flags), length);
    this.#usedBytes += length;
    this.#size.copiedBytes += RECORD_BYTES + length;
    if (isWide && existed) this.#retain(entries, ref, image);
    if (this.#stamp !== 0) words[word + WORD_CLOCK] = this.#stamp + (existed ? 0 : 1);
    else if (this.#count > LISTED_IMAGES_MAX) this.#index(image);
    return image;
  }

  /** Appends the entry's first `length` bytes from its key on, which is at `start` unless it is very long. `Buffer.copy` would cost more than the rest of an image. */
  #copy(entries: EntryStore, ref: EntryRef, start: number, length: number): void {
    const view = entries.arena.viewOf(ref);
    if (length <= WORD_COPIED_BYTES_MAX)
      return copyWords(view, start, length, this.#view, this.#usedBytes);
    const bytes =
      length > WIDE_INLINE_KEY_BYTES_MAX
        ? entries.keyBuffer(ref).subarray(entries.keyStart(ref), entries.keyStart(ref) + length)
        : new Uint8Array(view.buffer, view.byteOffset + start, length);
    this.#chunks[this.#chunks.length - 1].set(bytes, this.#usedBytes);
  }

  #retain(entries: EntryStore, ref: EntryRef, image: Image): void {
    if (entries.wide.isCold(ref)) {
      image.stub = entries.wide.stubOf(ref);
      return;
    }
    const buffer = entries.valueBuffer(ref);
    (this.#retained ??= new Set()).add(buffer);
    const length = entries.valueLength(ref);
    image.long = { buffer, length, patches: [], patchedBytes: 0, isRetired: false };
  }

  #index(added: Image): void {
    const images = this.#byHash === null ? this.#images.slice(0, this.#count) : [added];
    const byHash = (this.#byHash ??= new Map());
    for (const image of images) {
      const hash = this.#hashOf(image);
      byHash.set(hash, [...(byHash.get(hash) ?? []), image]);
    }
  }

  #hashOf({ chunk, start, keyEnd }: Image): number {
    return this.#live.hasher.hash(this.#chunks[chunk], start, keyEnd);
  }

  #addChunk(bytesMin: number): void {
    if (this.#chunks.length === 0 && bytesMin > CHUNK_BYTES) this.#addChunk(0);
    const chunk = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, bytesMin));
    this.#chunks.push(chunk);
    this.#view = wordsOf(chunk);
    this.#usedBytes = 0;
    this.#capacityBytes = chunk.length;
  }

  /** A running snapshot has saved the entry before its first change, so the new one gets the epoch that the snapshot skips. */
  #recreate(image: Image, database: number): EntryRef {
    const { store, epochs } = this.#live;
    const { entries } = store;
    const { typeByte, accessClock, expireAtMs, start, keyEnd, end, stub, long } = image;
    const bytes = this.#chunks[image.chunk];
    const fields = { database, typeByte, epoch: epochs.current, accessClock, expireAtMs };
    if (stub !== null) return entries.createWide(fields, bytes, start, keyEnd, stub);
    if (long === null) {
      const ref = entries.create(fields, bytes, start, keyEnd, end - keyEnd);
      entries.writeValue(ref, bytes, keyEnd, end);
      return ref;
    }
    for (const patch of long.patches.toReversed()) long.buffer.set(patch.bytes, patch.at);
    const ref = entries.createWide(fields, bytes, start, keyEnd, 0);
    entries.wide.adoptValue(ref, long.buffer, long.length);
    return ref;
  }
}
