/**
 * Records the entries of one store as they were before a request first changed them, so that `rollBack` can restore them. Images are
 * found by key, because entries move. A value in a Buffer of its own is retained instead of copied.
 */
import type { Stub } from "./cold-stub.ts";
import { copyBytes } from "./copy-bytes.ts";
import type { EntryRef } from "./ports.ts";
import type { Store } from "./store.ts";

/** About what V8 needs for an image or a patch, besides its bytes. */
const RECORD_BYTES = 160;
const CHUNK_BYTES: number = 64 * 1024;
/** Up to this many images are searched one by one, which is faster than a Map. */
const LISTED_IMAGES_MAX = 12;
/** The type byte in the image of a key that did not exist. */
const ABSENT = -1;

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

interface Image {
  readonly hash: number;
  readonly partition: number;
  readonly typeByte: number;
  readonly accessClock: number;
  readonly expireAtMs: number;
  /** Holds the key in `[start, keyEnd)`, followed by a short value up to `end`. */
  readonly bytes: Buffer;
  readonly start: number;
  readonly keyEnd: number;
  readonly end: number;
  readonly stub: Stub | null;
  readonly long: LongValue | null;
  /** Another image with the same hash. */
  next: Image | undefined;
}

/** What `rollBack` needs from `LiveEntries`. */
export interface JournaledEntries {
  readonly store: Store;
  readonly epochs: { readonly current: number };
  makeRoom(): void;
  forget(ref: EntryRef): void;
  putInPlace(hash: number, replaced: EntryRef, made: EntryRef): void;
}

export class EntryJournal {
  readonly #size: JournalSize;
  #images: Image[] = [];
  #byHash: Map<number, Image> | null = null;
  #retained: Set<Buffer> | null = null;
  /** The first chunk serves request after request. */
  #firstChunk: Buffer | null = null;
  #chunk: Buffer = Buffer.alloc(0);
  #usedBytes = 0;

  constructor(size: JournalSize) {
    this.#size = size;
  }

  /** Call this before an entry is modified, moved or removed. */
  preserve(store: Store, ref: EntryRef, hash: number): void {
    const { long } = this.#find(store, ref, hash) ?? this.#add(store, ref, hash, true);
    if (long === null || long.isRetired) return;
    long.isRetired = true;
    this.#size.retainedBytes += long.length;
  }

  /**
   * `preserve` for a change that keeps the value, apart from the bytes `[from, to)` and any new ones at its end. Returns whether that
   * change may be made in the value's own Buffer.
   */
  preservePart(store: Store, ref: EntryRef, hash: number, from: number, to: number): boolean {
    const { long } = this.#find(store, ref, hash) ?? this.#add(store, ref, hash, true);
    if (!store.entries.isWide(ref) || store.entries.wide.isCold(ref)) return true;
    const buffer = store.entries.valueBuffer(ref);
    if (long === null || long.isRetired) return !this.retains(buffer);
    if (long.patchedBytes > long.length || from >= Math.min(to, long.length)) return true;
    let [at, end] = [from, Math.min(to, long.length)];
    long.patchedBytes += RECORD_BYTES + end - at;
    // Once the patches would outgrow the value, a last one covers all of it.
    if (long.patchedBytes > long.length) [at, end] = [0, long.length];
    this.#size.copiedBytes += RECORD_BYTES + end - at;
    // Whether the entry still has the same Buffer differs between nodes, so the size must not depend on it.
    if (buffer === long.buffer)
      long.patches.push({ at, bytes: Buffer.from(buffer.subarray(at, end)) });
    return true;
  }

  /** Call this when an entry was created for a key that had none. */
  noteNew(store: Store, ref: EntryRef, hash: number): void {
    if (this.#find(store, ref, hash) === undefined) this.#add(store, ref, hash, false);
  }

  /** Whether the request has created this key. */
  isNew(store: Store, ref: EntryRef, hash: number): boolean {
    return this.#find(store, ref, hash)?.typeByte === ABSENT;
  }

  /** Whether `buffer` must not be changed in place. */
  retains(buffer: Buffer): boolean {
    return this.#retained !== null && this.#retained.has(buffer);
  }

  /** Restores all recorded keys. `live` must no longer report to this journal. */
  rollBack(live: JournaledEntries): void {
    const { entries, index, volatile } = live.store;
    const selected = entries.database;
    const databases = entries.databaseOfPartition();
    // All removals come first, so that the arena never holds more than it did before or after the request.
    for (const { hash, partition, bytes, start, keyEnd } of this.#images) {
      entries.database = databases[partition];
      const ref = index.find(hash, bytes, start, keyEnd);
      if (ref !== 0) live.forget(ref);
    }
    entries.database = selected;
    for (const image of this.#images) {
      if (image.typeByte === ABSENT) continue;
      live.makeRoom();
      const ref = recreate(live, image, databases[image.partition]);
      if (image.expireAtMs !== 0) volatile.add(ref, image.expireAtMs);
      live.putInPlace(image.hash, 0, ref);
    }
  }

  clear(): void {
    if (this.#images.length === 0) return;
    this.#images = [];
    this.#byHash = this.#retained = null;
    this.#chunk = this.#firstChunk!;
    this.#usedBytes = 0;
  }

  #find(store: Store, ref: EntryRef, hash: number): Image | undefined {
    if (this.#byHash !== null) {
      let image = this.#byHash.get(hash);
      while (image !== undefined && !isOf(image, store, ref)) image = image.next;
      return image;
    }
    const images = this.#images;
    for (let at = images.length - 1; at >= 0; at -= 1) {
      if (images[at].hash === hash && isOf(images[at], store, ref)) return images[at];
    }
    return undefined;
  }

  #add({ entries }: Store, ref: EntryRef, hash: number, existed: boolean): Image {
    const isWide = existed && entries.isWide(ref);
    const keyLength = entries.keyLength(ref);
    const length = keyLength + (existed && !isWide ? entries.valueLength(ref) : 0);
    if (this.#usedBytes + length > this.#chunk.length || this.#firstChunk === null)
      this.#nextChunk(length);
    const start = this.#usedBytes;
    const keyStart = entries.keyStart(ref);
    copyBytes(entries.keyBuffer(ref), keyStart, keyStart + length, this.#chunk, start);
    this.#usedBytes += length;
    this.#size.copiedBytes += RECORD_BYTES + length;
    const stub = isWide && entries.wide.isCold(ref) ? entries.wide.stubOf(ref) : null;
    const image: Image = {
      hash,
      partition: entries.partitionOf(ref),
      typeByte: existed ? entries.typeByte(ref) : ABSENT,
      accessClock: entries.accessClock(ref),
      expireAtMs: entries.expireAtMs(ref),
      bytes: this.#chunk,
      start,
      keyEnd: start + keyLength,
      end: start + length,
      stub,
      long:
        isWide && stub === null
          ? this.#retain(entries.valueBuffer(ref), entries.valueLength(ref))
          : null,
      next: undefined,
    };
    this.#images.push(image);
    if (this.#byHash !== null) link(this.#byHash, image);
    else if (this.#images.length > LISTED_IMAGES_MAX) {
      this.#byHash = new Map();
      for (const each of this.#images) link(this.#byHash, each);
    }
    return image;
  }

  #retain(buffer: Buffer, length: number): LongValue {
    (this.#retained ??= new Set()).add(buffer);
    return { buffer, length, patches: [], patchedBytes: 0, isRetired: false };
  }

  #nextChunk(bytesMin: number): void {
    const isFirst = this.#firstChunk === null && bytesMin <= CHUNK_BYTES;
    this.#firstChunk ??= Buffer.allocUnsafeSlow(CHUNK_BYTES);
    this.#chunk = isFirst
      ? this.#firstChunk
      : Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, bytesMin));
    this.#usedBytes = 0;
  }
}

function link(byHash: Map<number, Image>, image: Image): void {
  image.next = byHash.get(image.hash);
  byHash.set(image.hash, image);
}

function isOf(
  { partition, bytes, start, keyEnd }: Image,
  { entries }: Store,
  ref: EntryRef,
): boolean {
  if (partition !== entries.partitionOf(ref) || keyEnd - start !== entries.keyLength(ref))
    return false;
  const key = entries.keyBuffer(ref);
  const distance = entries.keyStart(ref) - start;
  for (let at = start; at < keyEnd; at += 1) if (bytes[at] !== key[at + distance]) return false;
  return true;
}

/** A running snapshot has saved the entry before its first change, so the new one gets the epoch that the snapshot skips. */
function recreate({ store, epochs }: JournaledEntries, image: Image, database: number): EntryRef {
  const { entries } = store;
  const { typeByte, accessClock, expireAtMs, bytes, start, keyEnd, end, stub, long } = image;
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
