/**
 * Creates, moves and removes entries of any type, and keeps the index, the expiry table (`volatile`), a running
 * snapshot and the journal consistent with them.
 */
import { AccessClock, type UseCounting } from "./access-clock.ts";
import { Compaction } from "./compaction.ts";
import type {
  ByteRange,
  EntryMeter,
  EntryRef,
  IndexListener,
  KeyMarks,
  KeyObserver,
} from "./ports.ts";
import type { ArenaOptions } from "./arena.ts";
import {
  COLD_KEY_BYTES_MAX,
  NARROW_CONTENT_BYTES_MAX,
  checkExpiry,
  checkKeyLength,
  checkValueLength,
  type Stub,
  type StubOwner,
  type EntryFields,
} from "./entry-layout.ts";
import { copyBytes } from "./copy-bytes.ts";
import { CurrentRequest } from "./current-request.ts";
import type { Hasher } from "./hash.ts";
import { spliceNarrow } from "./narrow-splice.ts";
import { SnapshotEpochs } from "./snapshot-writer.ts";
import { Store } from "./store.ts";

/** Set in the type byte of large collections, whose elements are in pages: B-tree nodes that are stored separately. */
export const HAS_PAGES = 0x80;

export interface LiveEntriesOptions extends ArenaOptions {
  /** The LFU parameters, which may change at any time. The defaults are those of Redis. */
  readonly useCounting?: Readonly<UseCounting> | undefined;
}

export class LiveEntries {
  readonly hasher: Hasher;
  readonly request: CurrentRequest;
  readonly access: AccessClock;
  readonly epochs: SnapshotEpochs = new SnapshotEpochs();
  /** `clear` replaces the store. */
  store: Store;
  /** Called before an entry whose value has pages is deleted. */
  onPagesGone: ((ref: EntryRef) => void) | null = null;
  /** Called before a cold entry is replaced by a resident one. */
  onWarmed: ((ref: EntryRef) => void) | null = null;
  /** Called when a new entry takes over bytes of another, which is renamed or split. */
  onCarried: ((from: EntryRef, to: EntryRef) => void) | null = null;
  observer: KeyObserver | null = null;
  listener: IndexListener | null = null;
  meter: EntryMeter | null = null;
  marks: KeyMarks | null = null;
  /** The type byte of the unexpired value that the last new value has replaced, or -1. */
  replacedTypeByte = -1;
  /** Whether `moveTo` leaves a cold value on disk. Logs up to release 0.3.0 have made it resident. */
  movesStubs = true;
  /** Counts the bytes that `splice` has added to or moved in values that are too long for a block. */
  splicedBytes = 0;
  readonly #options: ArenaOptions;
  readonly #stubs: StubOwner | undefined;
  readonly #compaction: Compaction = new Compaction((from, to) => this.#follow(from, to));
  /** Reused for each new entry to avoid an allocation. */
  readonly #fields: EntryFields = {
    database: 0,
    typeByte: 0,
    epoch: 0,
    accessClock: 0,
    expireAtMs: 0.5,
  };

  constructor(hasher: Hasher, options: LiveEntriesOptions, stubs?: StubOwner) {
    this.hasher = hasher;
    this.request = new CurrentRequest(hasher);
    this.access = new AccessClock(options.useCounting);
    this.#options = options;
    this.#stubs = stubs;
    this.store = new Store(options, stubs);
  }

  hashOf(ref: EntryRef): number {
    const entries = this.store.entries;
    const start = entries.keyStart(ref);
    return this.hasher.hash(entries.keyBuffer(ref), start, start + entries.keyLength(ref));
  }

  /** Calls `run` with another database selected. */
  inDatabase<Outcome>(database: number, run: () => Outcome): Outcome {
    const before = this.store.entries.database;
    this.store.entries.database = database;
    try {
      return run();
    } finally {
      this.store.entries.database = before;
    }
  }

  /** Creates an entry with an uninitialized value of this length, or with a stub, without adding it to the index. */
  // eslint-disable-next-line max-params -- on the hot path: no objects.
  make(
    typeByte: number,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: number | Stub,
    expireAtMs: number,
    nowMs: number,
  ): EntryRef {
    const fields = this.#fields;
    fields.database = this.store.entries.database;
    fields.typeByte = typeByte;
    fields.epoch = this.epochs.current;
    fields.accessClock = this.access.begin(nowMs);
    fields.expireAtMs = expireAtMs;
    const { entries } = this.store;
    const made =
      typeof value === "number"
        ? entries.create(fields, key, keyStart, keyEnd, value)
        : entries.createWide(fields, key, keyStart, keyEnd, value);
    if (expireAtMs !== 0) {
      this.store.volatile.add(made, expireAtMs);
    }
    return made;
  }

  /** See Keyspace.find. */
  find(buffer: Uint8Array, start: number, end: number, nowMs: number): EntryRef {
    const { store } = this;
    const ref = store.index.find(this.request.hash(buffer, start, end), buffer, start, end);
    if (ref === 0 || !store.entries.isExpired(ref, nowMs)) return ref;
    this.announceOverdue(ref, 0);
    return 0;
  }

  /** See KeyObserver.keyOverdue. */
  announceOverdue(ref: EntryRef, fields: number): void {
    const { entries } = this.store;
    const start = entries.keyStart(ref);
    const end = start + entries.keyLength(ref);
    this.observer?.keyOverdue(entries.keyBuffer(ref), start, end, fields);
  }

  /** Notifies the observer that a key is about to get a value. `old` is its current entry, or 0. */
  announce(old: EntryRef, key: Uint8Array, start: number, end: number, nowMs: number): void {
    const { observer } = this;
    this.#noteReplaced(old, nowMs);
    if (old !== 0) {
      if (this.replacedTypeByte >= 0) return;
      this.marks?.set(old, false);
      observer?.keyExpired(key, start, end);
    }
    observer?.keyMade(key, start, end);
  }

  /** Adds a new entry to the index, replacing `replaced` unless that is 0. The caller must have preserved `replaced` for snapshots. */
  putInPlace(hash: number, replaced: EntryRef, made: EntryRef): void {
    const { index, entries } = this.store;
    this.meter?.count(made, 1);
    if (replaced === 0) {
      index.insert(hash, made);
      this.epochs.journal?.noteNew(this.store, made);
      this.listener?.added(made, hash);
    } else {
      if (this.access.countsUses) {
        // The LFU counter belongs to the key, so it survives a new value.
        entries.setAccessClock(made, entries.accessClock(replaced));
      }
      if (entries.wide.isCold(replaced)) this.onWarmed?.(replaced);
      index.replace(hash, replaced, made);
      this.meter?.count(replaced, -1);
      this.discard(replaced);
    }
  }

  /** Replaces an entry by a cold one with this stub, or by a resident one for null. Its value and all else stay the same. */
  relocate(ref: EntryRef, stub: Stub | null): EntryRef {
    const { entries } = this.store;
    const value = stub ?? entries.valueBuffer(ref);
    this.epochs.preserve(this.store, ref, this.hashOf(ref));
    const fields = entries.fieldsOf(ref, entries.expireAtMs(ref));
    const key = entries.keyBuffer(ref);
    const start = entries.keyStart(ref);
    const end = start + entries.keyLength(ref);
    let moved: EntryRef;
    // The stub of a page may stand for the pages that were merged into it.
    this.meter?.count(ref, -1);
    if (value instanceof Uint8Array) {
      this.onWarmed?.(ref);
      moved = entries.create(fields, key, start, end, value.length);
      entries.writeValue(moved, value, 0, value.length);
    } else moved = entries.createWide(fields, key, start, end, value);
    entries.finishMove(ref, moved);
    this.meter?.count(moved, 1);
    this.#follow(ref, moved);
    return moved;
  }

  /** Makes a cold value resident, and returns the entry, which may have moved. */
  resident(ref: EntryRef): EntryRef {
    return this.store.entries.wide.isCold(ref) ? this.relocate(ref, null) : ref;
  }

  /**
   * Resizes the value and returns the entry, which may have moved. Existing bytes are kept and new ones are uninitialized. Call this,
   * `splice` or `prepareWrite` before any write in place, so that a running snapshot can save the old image. A caller that overwrites
   * only the existing bytes `[from, to)` and does not shorten the value can say so, and the journal then copies no more than those.
   */
  resizeValue(ref: EntryRef, length: number, from = 0, to = -1): EntryRef {
    checkValueLength(length);
    const { store, epochs } = this;
    const { entries } = store;
    if (entries.wide.isCold(ref)) return this.resizeValue(this.relocate(ref, null), length);
    let mayChange = true;
    if (!epochs.isWatched) {
      if (entries.valueLength(ref) === length) return ref;
    } else if (to >= 0)
      mayChange = epochs.preservePart(store, ref, this.#hashForSnapshot(ref), from, to);
    else {
      epochs.preserve(store, ref, this.#hashForSnapshot(ref));
      mayChange = !entries.isWide(ref) || epochs.mayChange(entries.valueBuffer(ref));
    }
    this.meter?.count(ref, -1);
    const moved = entries.resizeValue(ref, length, mayChange);
    this.meter?.count(moved, 1);
    if (moved !== ref) this.#follow(ref, moved);
    return moved;
  }

  /**
   * `resizeValue` for a value that grows to `capacityBytes` in many steps, of which only the new bytes are written. A snapshot reads
   * no further than the old length, so the value is not copied for it.
   */
  extend(ref: EntryRef, length: number, capacityBytes: number): EntryRef {
    const { store } = this;
    if (!store.entries.isWide(ref)) return this.resizeValue(ref, length);
    this.epochs.preserve(store, ref, this.hashOf(ref));
    this.meter?.count(ref, -1);
    store.entries.wide.extend(ref, length, capacityBytes);
    this.meter?.count(ref, 1);
    return ref;
  }

  /** Prepares an in-place write to a resident value that keeps the length. The entry does not move, but its Buffer may be replaced. */
  prepareWrite(ref: EntryRef): void {
    const { epochs, store } = this;
    if (!epochs.isWatched) return;
    if (store.entries.isWide(ref)) this.resizeValue(ref, store.entries.valueLength(ref));
    else epochs.preserve(store, ref, this.#hashForSnapshot(ref));
  }

  /**
   * Replaces `removed` bytes at offset `at` of the value with `added` uninitialized bytes, which the caller then writes in place. Returns
   * the entry, which may have moved.
   */
  splice(ref: EntryRef, at: number, removed: number, added: number): EntryRef {
    const { store, epochs } = this;
    const { entries } = store;
    if (epochs.isWatched) epochs.preserve(store, ref, this.#hashForSnapshot(ref));
    this.meter?.count(ref, -1);
    const narrow = spliceNarrow(entries.arena, ref, at, removed, added);
    this.meter?.count(narrow === 0 ? ref : narrow, 1);
    if (narrow === 0) return this.#spliceWide(ref, at, removed, added);
    if (narrow !== ref) this.#follow(ref, narrow);
    return narrow;
  }

  #spliceWide(ref: EntryRef, at: number, removed: number, added: number): EntryRef {
    const { entries } = this.store;
    if (entries.wide.isCold(ref)) return this.splice(this.relocate(ref, null), at, removed, added);
    const length = entries.valueLength(ref);
    const result = length - removed + added;
    if (result > NARROW_CONTENT_BYTES_MAX)
      this.splicedBytes += removed === added ? added : result - at;
    const room = this.resizeValue(ref, Math.max(length, result));
    if (removed !== added && at + removed < length) {
      const buffer = entries.valueBuffer(room);
      const start = entries.valueStart(room) + at;
      copyBytes(buffer, start + removed, start + length - at, buffer, start + added);
    }
    return result < length ? this.resizeValue(room, result) : room;
  }

  /** See Keyspace.setExpireAt. */
  setExpireAt(ref: EntryRef, expireAtMs: number): EntryRef {
    checkExpiry(expireAtMs);
    const store = this.store;
    const entries = store.entries;
    const hadExpiry = entries.hasExpiry(ref);
    if (!hadExpiry && expireAtMs === 0) {
      return ref;
    }
    const hash = this.hashOf(ref);
    this.epochs.preservePart(store, ref, hash, 0, 0);
    if (hadExpiry && expireAtMs === 0) {
      store.volatile.remove(entries.volatilePlace(ref));
    }
    this.meter?.count(ref, -1);
    const moved = entries.changeExpiry(ref, expireAtMs);
    this.meter?.count(moved, 1);
    if (moved !== ref) {
      store.index.replace(hash, ref, moved);
    }
    if (hadExpiry && expireAtMs !== 0) {
      store.volatile.set(entries.volatilePlace(moved), moved, expireAtMs);
    } else if (expireAtMs !== 0) {
      store.volatile.add(moved, expireAtMs);
    }
    return moved;
  }

  /** See Keyspace.remove. */
  remove(buffer: Uint8Array, start: number, end: number, nowMs: number): boolean {
    const store = this.store;
    const hash = this.request.hash(buffer, start, end);
    const ref = store.index.find(hash, buffer, start, end);
    if (ref === 0) {
      return false;
    }
    const lived = !store.entries.isExpired(ref, nowMs);
    if (!lived) this.observer?.keyExpired(buffer, start, end);
    this.marks?.set(ref, false);
    this.epochs.preserve(store, ref, hash);
    this.#unindex(ref, hash);
    this.discard(ref);
    return lived;
  }

  removeEntry(ref: EntryRef): void {
    const { store } = this;
    const hash = this.hashOf(ref);
    this.marks?.set(ref, false);
    this.epochs.preserve(store, ref, hash);
    this.#unindex(ref, hash);
    this.discard(ref);
  }

  /** Removes an entry without freeing its pages. */
  forget(ref: EntryRef): void {
    const hash = this.hashOf(ref);
    this.epochs.preserve(this.store, ref, hash);
    this.#unindex(ref, hash);
    this.#free(ref);
  }

  /** Removes all keys of the selected database. */
  removeAll(): void {
    const { store, epochs } = this;
    const { entries, index } = store;
    // Releasing pages may look up other entries, which needs a consistent index. So these entries are removed afterwards.
    const paged: EntryRef[] = [];
    index.removeWhere(entries.database, (ref, hash) => {
      if ((entries.typeByte(ref) & HAS_PAGES) !== 0) {
        paged.push(ref);
        return false;
      }
      this.marks?.set(ref, false);
      epochs.preserve(store, ref, hash);
      this.meter?.count(ref, -1);
      this.#free(ref);
      return true;
    });
    for (const ref of paged) this.removeEntry(ref);
  }

  /** Moves the value, expiry and access clock to the key `to`, replacing any existing value. Pages are not copied. */
  moveTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef {
    const staysCold =
      this.movesStubs &&
      this.store.entries.wide.isCold(ref) &&
      to.end - to.start <= COLD_KEY_BYTES_MAX;
    const moved = this.copyTo(ref, to, nowMs, staysCold);
    if (moved !== ref) {
      const { store } = this;
      store.entries.setAccessClock(moved, store.entries.accessClock(ref));
      this.onCarried?.(ref, moved);
      this.meter?.carryPages?.(ref, moved);
      this.forget(ref);
    }
    return moved;
  }

  /**
   * Moves a wide entry (one whose value has a Buffer of its own) without expiry to an unused key of the same length.
   * The value is not copied.
   */
  rekeyWide(ref: EntryRef, key: Uint8Array): void {
    const { store, epochs } = this;
    const { entries } = store;
    const hash = this.hashOf(ref);
    epochs.preserve(store, ref, hash);
    this.#unindex(ref, hash);
    const fields = { ...entries.fieldsOf(ref, 0), epoch: epochs.current };
    const moved = entries.moveWide(ref, fields, key, 0, key.length);
    this.putInPlace(this.hashOf(moved), 0, moved);
  }

  /** See Keyspace.copyTo. With `takesStub`, the copy of a cold entry shares its stub, so the original must be removed. */
  copyTo(ref: EntryRef, to: ByteRange, nowMs: number, takesStub = false): EntryRef {
    checkKeyLength(to.end - to.start);
    const store = this.store;
    const entries = store.entries;
    const hash = this.hasher.hash(to.buffer, to.start, to.end);
    const replaced = store.index.find(hash, to.buffer, to.start, to.end);
    if (replaced === ref) {
      return ref;
    }
    const { observer } = this;
    this.#noteReplaced(replaced, nowMs);
    if (observer !== null) {
      if (replaced !== 0 && entries.isExpired(replaced, nowMs)) {
        observer.keyExpired(to.buffer, to.start, to.end);
      }
      // As in Redis, the destination counts as deleted first, so the key is always reported as new.
      observer.keyMade(to.buffer, to.start, to.end);
    }
    const length = entries.valueLength(ref);
    const value = takesStub ? entries.wide.stubOf(ref) : length;
    const expireAtMs = entries.expireAtMs(ref);
    // A cold value is read first, because that may fail.
    const bytes = takesStub ? null : entries.valueBuffer(ref);
    const typeByte = entries.typeByte(ref);
    const made = this.make(typeByte, to.buffer, to.start, to.end, value, expireAtMs, nowMs);
    const valueStart = entries.valueStart(ref);
    if (bytes !== null) entries.writeValue(made, bytes, valueStart, valueStart + length);
    if (replaced !== 0) {
      this.epochs.preserve(store, replaced, hash);
    }
    this.putInPlace(hash, replaced, made);
    return made;
  }

  /** Returns a function that undoes the `clear` that follows. */
  capture(): () => void {
    const { store } = this;
    const restoreListener = this.listener?.capture();
    return () => {
      store.entries.database = this.store.entries.database;
      this.store = store;
      restoreListener?.();
    };
  }

  /** A running snapshot continues with the old store. A rollback discards the new one, so the journal need not record its changes. */
  clear(): void {
    this.epochs.journal = null;
    const { database } = this.store.entries;
    this.store = new Store(this.#options, this.#stubs);
    this.store.entries.database = database;
    this.listener?.cleared();
    this.meter?.cleared?.();
  }

  /** See Keyspace.makeRoom. */
  makeRoom(): void {
    this.#compaction.step(this.store.entries.arena);
  }

  /** The journal needs no hash, so it is computed only while a snapshot runs. */
  #noteReplaced(old: EntryRef, nowMs: number): void {
    const { entries } = this.store;
    this.replacedTypeByte = old === 0 || entries.isExpired(old, nowMs) ? -1 : entries.typeByte(old);
  }

  #hashForSnapshot(ref: EntryRef): number {
    return this.epochs.isRunning ? this.hashOf(ref) : 0;
  }

  /** Updates the index and the volatile table after an entry has moved. */
  #follow(from: EntryRef, to: EntryRef): void {
    const { entries, index, volatile } = this.store;
    index.replace(this.hashOf(to), from, to);
    if (entries.hasExpiry(to)) volatile.set(entries.volatilePlace(to), to, entries.expireAtMs(to));
  }

  #unindex(ref: EntryRef, hash: number): void {
    this.store.index.remove(hash, ref);
    this.listener?.removed(ref, hash);
    this.meter?.count(ref, -1);
  }

  /** Frees an entry that is no longer in the index. */
  discard(ref: EntryRef): void {
    if (this.onPagesGone !== null && (this.store.entries.typeByte(ref) & HAS_PAGES) !== 0) {
      this.onPagesGone(ref);
    }
    this.#free(ref);
  }

  #free(ref: EntryRef): void {
    const { entries, volatile } = this.store;
    if (entries.hasExpiry(ref)) {
      volatile.remove(entries.volatilePlace(ref));
    }
    entries.destroy(ref);
  }
}
