/**
 * Writes a snapshot without forking and without stopping writes.
 *
 * It scans the index in hash order. Each entry that existed at the start is always in exactly one of three states: written (its hash is
 * below `#position`), saved before a modification (in `#images`), or unchanged in the store with an older epoch. Code that modifies, moves
 * or removes an entry calls `mustSave` first. Saved and new entries carry the snapshot's epoch, and the scan skips them. The scan also
 * stamps the entries that it writes, so all entries share one epoch afterwards and 16 bits suffice.
 */
import type { KeyspaceSnapshot, SnapshotBytes } from "./ports.ts";
import { STUB_BYTES } from "./cold-stub.ts";
import { assertInvariant, KeyspaceError } from "./errors.ts";
import { HASH_END } from "./hash.ts";
import { SavedImages } from "./saved-images.ts";
import {
  kindBitsOf,
  KIND_COLD,
  KIND_END,
  KIND_ENTRY,
  KIND_ENTRY_WITH_EXPIRY,
  MAGIC_BYTES,
  OFFSET_COUNT_HIGH,
  OFFSET_COUNT_LOW,
  OFFSET_EXPIRY,
  OFFSET_KEY_LENGTH,
  OFFSET_TYPE,
  OFFSET_VALUE_LENGTH,
  RECORD_HEADER_BYTES,
  RECORD_HEADER_BYTES_MAX,
  START_BYTES,
} from "./snapshot-format.ts";
import type { Store } from "./store.ts";

/** The entries of this many slots stay in the L1 cache until they are written. */
const PREFETCHED_SLOTS = 64;
const prefetchedRefs = new Uint32Array(PREFETCHED_SLOTS);

export interface SnapshotWriterOptions {
  readonly store: Store;
  /** Must differ from the epoch of every existing entry. */
  readonly epoch: number;
  /** The format version, which also says whether a section of pages (the B-tree nodes of large collections) follows. */
  readonly version: number;
  /** Called once, when it is done or cancelled. */
  readonly onEnd: (outcome: "done" | "cancelled") => void;
}

export class SnapshotWriter implements KeyspaceSnapshot {
  readonly store: Store;
  /** Accumulates the prefetched words, so that the compiler cannot eliminate their reads. */
  sum = 0;
  readonly #epoch: number;
  readonly #onEnd: (outcome: "done" | "cancelled") => void;
  readonly #entryCount: number;
  /** The mapping from partition to database at the start of the snapshot. */
  readonly #databases: Uint8Array;
  #recordCount = 0;
  /** All entries with a lower hash are written. */
  #position = 0;
  readonly #images: SavedImages = new SavedImages();
  readonly #header: Buffer = Buffer.alloc(RECORD_HEADER_BYTES_MAX);
  #state: "running" | "done" | "cancelled" = "running";

  constructor(options: SnapshotWriterOptions) {
    this.store = options.store;
    this.#epoch = options.epoch;
    this.#onEnd = options.onEnd;
    this.#entryCount = options.store.index.size;
    this.#databases = options.store.entries.databaseOfPartition();
    this.#queueStart(options.version);
  }

  /** Bytes of the saved copies of modified entries that are not written yet. */
  get pendingBytes(): number {
    return this.#images.bytes;
  }

  /** Whether an entry of `store` that is about to change has to be saved first. */
  mustSave(store: Store, ref: number, hash: number): boolean {
    return (
      hash >= this.#position && store === this.store && store.entries.epoch(ref) !== this.#epoch
    );
  }

  /** Saves the entry's current image. Call it only if `mustSave` returned true. */
  save(ref: number): void {
    this.#queueRecord(ref);
    this.store.entries.setEpoch(ref, this.#epoch);
  }

  /** Whether a value's own Buffer is still to be written and must not be changed in place. */
  holds(buffer: Buffer): boolean {
    return this.#images.holds(buffer);
  }

  step(out: SnapshotBytes, budget: { readonly slots: number; readonly bytes: number }): boolean {
    if (this.#state === "cancelled") {
      throw new KeyspaceError("SNAPSHOT_CANCELLED", "the snapshot was cancelled");
    }
    if (this.#state === "done") {
      return true;
    }
    if (!this.#images.drain(out, budget.bytes)) {
      return false;
    }
    const hasRoom = (): boolean => this.#images.isEmpty && out.length < budget.bytes;
    const visit = (ref: number): boolean => {
      this.#visit(ref, out);
      return hasRoom();
    };
    let slotsLeft = budget.slots;
    do {
      const slots = Math.min(slotsLeft, PREFETCHED_SLOTS);
      this.#prefetch(slots);
      this.#position = this.store.index.walk(this.#position, slots, visit);
      slotsLeft -= slots;
    } while (slotsLeft > 0 && this.#position < HASH_END && hasRoom());
    if (!this.#images.drain(out, budget.bytes) || this.#position < HASH_END) {
      return false;
    }
    assertInvariant(this.#recordCount === this.#entryCount, "a snapshot misses or repeats entries");
    this.#header[0] = KIND_END;
    out.append(this.#header, 0, 1);
    this.#end("done");
    return true;
  }

  cancel(): void {
    if (this.#state === "running") {
      this.#images.drop();
      this.#end("cancelled");
    }
  }

  #end(outcome: "done" | "cancelled"): void {
    this.#state = outcome;
    this.#onEnd(outcome);
  }

  /** Entries in hash order lie at random addresses. A loop that does nothing else lets the CPU overlap their cache misses. */
  #prefetch(slots: number): void {
    const { index, entries } = this.store;
    let count = 0;
    index.walk(this.#position, slots, (ref) => {
      if (count < PREFETCHED_SLOTS) prefetchedRefs[count++] = ref;
      return true;
    });
    let sum = 0;
    for (let at = 0; at < count; at++) sum ^= entries.firstWords(prefetchedRefs[at]);
    this.sum = sum & 0xff;
  }

  #visit(ref: number, out: SnapshotBytes): void {
    const entries = this.store.entries;
    if (entries.epoch(ref) === this.#epoch) {
      return;
    }
    entries.setEpoch(ref, this.#epoch);
    if (!this.#isInBlock(ref) || !this.#images.isEmpty) {
      this.#queueRecord(ref);
      return;
    }
    this.#recordCount += 1;
    out.append(this.#header, 0, this.#encodeHeader(ref));
    const start = entries.keyStart(ref);
    const end = start + entries.keyLength(ref) + this.#storedBytes(ref);
    out.append(entries.keyBuffer(ref), start, end);
  }

  /** Whether the value, or its stub, follows the key in the entry's block. */
  #isInBlock(ref: number): boolean {
    const { entries } = this.store;
    return !entries.isWide(ref) || entries.wide.isCold(ref);
  }

  #storedBytes(ref: number): number {
    const { entries } = this.store;
    return entries.wide.isCold(ref) ? STUB_BYTES : entries.valueLength(ref);
  }

  #queueRecord(ref: number): void {
    const entries = this.store.entries;
    this.#recordCount += 1;
    this.#images.copy(this.#header, 0, this.#encodeHeader(ref));
    const keyStart = entries.keyStart(ref);
    const keyEnd = keyStart + entries.keyLength(ref);
    if (this.#isInBlock(ref)) {
      this.#images.copy(entries.keyBuffer(ref), keyStart, keyEnd + this.#storedBytes(ref));
      return;
    }
    this.#images.copy(entries.keyBuffer(ref), keyStart, keyEnd);
    this.#images.hold(entries.valueBuffer(ref), entries.valueLength(ref));
  }

  /** Returns the length of the header, now in `#header`. */
  #encodeHeader(ref: number): number {
    const entries = this.store.entries;
    const header = this.#header;
    const expireAtMs = entries.expireAtMs(ref);
    const database = kindBitsOf(this.#databases[entries.partitionOf(ref)]);
    const kindBits = database | (entries.wide.isCold(ref) ? KIND_COLD : 0);
    header[OFFSET_TYPE] = entries.typeByte(ref);
    header.writeUInt32LE(entries.keyLength(ref), OFFSET_KEY_LENGTH);
    header.writeUInt32LE(this.#storedBytes(ref), OFFSET_VALUE_LENGTH);
    if (expireAtMs === 0) {
      header[0] = KIND_ENTRY | kindBits;
      return RECORD_HEADER_BYTES;
    }
    header[0] = KIND_ENTRY_WITH_EXPIRY | kindBits;
    header.writeDoubleLE(expireAtMs, OFFSET_EXPIRY);
    return RECORD_HEADER_BYTES_MAX;
  }

  #queueStart(version: number): void {
    const start = Buffer.alloc(START_BYTES);
    start.set(MAGIC_BYTES);
    start[MAGIC_BYTES.length] = version;
    start.writeUInt32LE(this.#entryCount >>> 0, OFFSET_COUNT_LOW);
    start.writeUInt32LE(Math.floor(this.#entryCount / 2 ** 32), OFFSET_COUNT_HIGH);
    this.#images.copy(start, 0, START_BYTES);
  }
}
