/**
 * Writes a snapshot without forking and without stopping writes.
 *
 * It scans the index in hash order. Each entry that existed at the start is always in exactly one of three states: written (its hash is
 * below `#position`), saved before a modification (in `images`), or unchanged in the store with an older epoch. Code that modifies, moves
 * or removes an entry calls `mustSave` first. Saved and new entries carry the snapshot's epoch, and the scan skips them. The scan also
 * stamps the entries that it writes, so all entries share one epoch afterwards and 16 bits suffice.
 */
import type { SnapshotBytes, KeyspaceSnapshot } from "./ports.ts";
import { copyBytes } from "./copy-bytes.ts";
import { STUB_BYTES } from "./entry-layout.ts";
import { assertInvariant, KeyspaceError } from "./errors.ts";
import { HASH_END } from "./hash.ts";
import * as format from "./snapshot-format.ts";
import type { Store } from "./store.ts";
import { MAGIC_BYTES } from "./snapshot-format.ts";
import type { EntryJournal } from "./entry-journal.ts";

const PAGE_BYTES: number = 64 * 1024;
const NO_PAGE = Buffer.alloc(0);

interface Range {
  readonly buffer: Buffer;
  start: number;
  end: number;
  readonly held: boolean;
}

/**
 * A queue of byte ranges that a snapshot still has to write. Short ranges are copied into shared buffers (pages). Long
 * values are retained without a copy, so a writer must check `holds` before it modifies such a Buffer in place.
 */
class SavedImages {
  /** A written range is set to null immediately, so that its memory can be collected. */
  #queue: (Range | null)[] = [];
  #first = 0;
  #page: Buffer = NO_PAGE;
  #pageUsed = 0;
  readonly #held: Set<Buffer> = new Set();
  /** The copied bytes that are not yet written, plus the full size of retained Buffers. */
  bytes = 0;

  get isEmpty(): boolean {
    return this.#first === this.#queue.length;
  }

  /** Whether `buffer` must not be changed in place. */
  holds(buffer: Buffer): boolean {
    return this.#held.has(buffer);
  }

  /** Queues a copy of `buffer[start, end)`. */
  copy(buffer: Uint8Array, start: number, end: number): void {
    let from = start;
    while (from < end) {
      if (this.#pageUsed === this.#page.length) {
        this.#page = Buffer.allocUnsafeSlow(PAGE_BYTES);
        this.#pageUsed = 0;
      }
      const length = Math.min(end - from, this.#page.length - this.#pageUsed);
      copyBytes(buffer, from, from + length, this.#page, this.#pageUsed);
      this.#pushCopied(length);
      from += length;
    }
  }

  /** Queues `buffer[0, end)` without copying it. The Buffer must not change until it is written. */
  hold(buffer: Buffer, end: number): void {
    if (end > 0) {
      this.#queue.push({ buffer, start: 0, end, held: true });
      this.#held.add(buffer);
      this.bytes += buffer.length;
    }
  }

  /** Writes until `out` holds `bytesMax` bytes or the queue is empty. Returns whether it is empty. */
  drain(out: SnapshotBytes, bytesMax: number): boolean {
    while (!this.isEmpty) {
      const range = this.#queue[this.#first]!;
      const room = bytesMax - out.length;
      if (room <= 0) {
        return false;
      }
      const start = range.start;
      range.start = Math.min(range.end, start + room);
      out.append(range.buffer, start, range.start);
      this.bytes -= range.held ? 0 : range.start - start;
      if (range.start === range.end) {
        this.#queue[this.#first] = null;
        this.#first += 1;
        if (range.held) {
          this.#held.delete(range.buffer);
          this.bytes -= range.buffer.length;
        }
      }
    }
    this.#queue.length = 0;
    this.#first = 0;
    // All copied bytes are written, so the page can be reused.
    this.#pageUsed = 0;
    return true;
  }

  #pushCopied(length: number): void {
    const last = this.isEmpty ? null : this.#queue[this.#queue.length - 1]!;
    const start = this.#pageUsed;
    this.#pageUsed += length;
    this.bytes += length;
    if (last !== null && last.buffer === this.#page && last.end === start) {
      last.end = this.#pageUsed;
    } else {
      this.#queue.push({ buffer: this.#page, start, end: this.#pageUsed, held: false });
    }
  }
}

/** The entries of this many slots stay in the L1 cache until they are written. */
const PREFETCHED_SLOTS = 64;
const prefetchedRefs = new Uint32Array(PREFETCHED_SLOTS);

type Outcome = "done" | "cancelled";

export class SnapshotWriter implements KeyspaceSnapshot {
  readonly store: Store;
  /** Accumulates the prefetched words, so that the compiler cannot eliminate their reads. */
  sum = 0;
  readonly #epoch: number;
  readonly #onEnd: (outcome: Outcome) => void;
  readonly #entryCount: number;
  /** The mapping from partition to database at the start of the snapshot. */
  readonly #databases: Uint8Array;
  #recordCount = 0;
  /** All entries with a lower hash are written. */
  #position = 0;
  /** The saved copies of modified entries that are not written yet. */
  images: SavedImages = new SavedImages();
  readonly #header: Buffer = Buffer.alloc(format.RECORD_HEADER_BYTES_MAX);
  #state: "running" | Outcome = "running";

  /** `epoch` must differ from the epoch of every existing entry. `onEnd` is called once, when the snapshot is done or cancelled. */
  constructor(store: Store, epoch: number, version: number, onEnd: (outcome: Outcome) => void) {
    this.store = store;
    this.#epoch = epoch;
    this.#onEnd = onEnd;
    this.#entryCount = store.index.size;
    this.#databases = store.entries.databaseOfPartition();
    const start = Buffer.alloc(format.START_BYTES);
    start.set([...MAGIC_BYTES, version]);
    start.writeBigUInt64LE(BigInt(this.#entryCount), format.OFFSET_COUNT);
    this.images.copy(start, 0, format.START_BYTES);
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

  step(out: SnapshotBytes, budget: { readonly slots: number; readonly bytes: number }): boolean {
    if (this.#state === "cancelled") {
      throw new KeyspaceError("SNAPSHOT_CANCELLED", "the snapshot was cancelled");
    }
    if (this.#state === "done") {
      return true;
    }
    if (!this.images.drain(out, budget.bytes)) {
      return false;
    }
    const hasRoom = (): boolean => this.images.isEmpty && out.length < budget.bytes;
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
    if (!this.images.drain(out, budget.bytes) || this.#position < HASH_END) {
      return false;
    }
    assertInvariant(this.#recordCount === this.#entryCount, "a snapshot misses or repeats entries");
    this.#header[0] = format.KIND_END;
    out.append(this.#header, 0, 1);
    this.#end("done");
    return true;
  }

  cancel(): void {
    if (this.#state === "running") {
      this.images = new SavedImages();
      this.#end("cancelled");
    }
  }

  #end(outcome: Outcome): void {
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
    if (!this.#isInBlock(ref) || !this.images.isEmpty) {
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
    this.images.copy(this.#header, 0, this.#encodeHeader(ref));
    const keyStart = entries.keyStart(ref);
    const keyEnd = keyStart + entries.keyLength(ref);
    if (this.#isInBlock(ref)) {
      this.images.copy(entries.keyBuffer(ref), keyStart, keyEnd + this.#storedBytes(ref));
      return;
    }
    this.images.copy(entries.keyBuffer(ref), keyStart, keyEnd);
    this.images.hold(entries.valueBuffer(ref), entries.valueLength(ref));
  }

  /** Returns the length of the header, now in `#header`. */
  #encodeHeader(ref: number): number {
    const entries = this.store.entries;
    const header = this.#header;
    const expireAtMs = entries.expireAtMs(ref);
    const database = format.kindBitsOf(this.#databases[entries.partitionOf(ref)]);
    const kindBits = database | (entries.wide.isCold(ref) ? format.KIND_COLD : 0);
    header[format.OFFSET_TYPE] = entries.typeByte(ref);
    header.writeUInt32LE(entries.keyLength(ref), format.OFFSET_KEY_LENGTH);
    header.writeUInt32LE(this.#storedBytes(ref), format.OFFSET_VALUE_LENGTH);
    if (expireAtMs === 0) {
      header[0] = format.KIND_ENTRY | kindBits;
      return format.RECORD_HEADER_BYTES;
    }
    header[0] = format.KIND_ENTRY_WITH_EXPIRY | kindBits;
    header.writeDoubleLE(expireAtMs, format.OFFSET_EXPIRY);
    return format.RECORD_HEADER_BYTES_MAX;
  }
}

const EPOCH_MASK = 0xffff;
/** After this many consecutive cancelled snapshots, the epoch could wrap around to one that is still in use. */
const CANCELLED_MAX = 0xfff0;

/**
 * Tracks the running snapshot and the epoch with which new entries are stamped. Each snapshot starts a new epoch, so it can recognize the
 * entries written after its start. The journal of a request needs the same notice before each change as a
 * snapshot does, so it is passed on from here.
 */
export class SnapshotEpochs {
  /** The epoch of new entries. */
  current = 0;
  /** Whether a snapshot or a journal needs `preserve`. */
  isWatched = false;
  #journal: EntryJournal | null = null;
  #running: SnapshotWriter | null = null;
  #cancelledInARow = 0;

  get isRunning(): boolean {
    return this.#running !== null;
  }

  get journal(): EntryJournal | null {
    return this.#journal;
  }

  set journal(journal: EntryJournal | null) {
    this.#journal = journal;
    this.isWatched = journal !== null || this.#running !== null;
  }

  /**
   * The memory that the snapshot retains outside `store`: copies of modified entries (old images), and a store that was
   * replaced after its start.
   */
  bytesBesides(store: Store): number {
    const snapshot = this.#running;
    if (snapshot === null) {
      return 0;
    }
    const frozen = snapshot.store === store ? 0 : snapshot.store.usedBytes;
    return frozen + snapshot.images.bytes;
  }

  /** Throws SNAPSHOT_RUNNING if a snapshot is in progress. `version` is the format version. */
  begin(store: Store, version: number): SnapshotWriter {
    if (this.#running !== null) {
      throw new KeyspaceError("SNAPSHOT_RUNNING", "a snapshot of the keyspace is being taken");
    }
    if (this.#cancelledInARow >= CANCELLED_MAX) {
      store.index.forEach((ref) => store.entries.setEpoch(ref, this.current));
      this.#cancelledInARow = 0;
    }
    this.current = (this.current + 1) & EPOCH_MASK;
    this.#running = new SnapshotWriter(store, this.current, version, (outcome) => {
      this.#running = null;
      this.isWatched = this.#journal !== null;
      this.#cancelledInARow = outcome === "done" ? 0 : this.#cancelledInARow + 1;
    });
    this.isWatched = true;
    return this.#running;
  }

  /** Must be called before an entry is modified, moved or removed, so that a running snapshot and the journal can save its old image. */
  preserve(store: Store, ref: number, hash: number): void {
    if (!this.isWatched) return;
    this.#journal?.preserve(store, ref);
    this.saveForSnapshot(store, ref, hash);
  }

  /** See `EntryJournal.preservePart`. */
  preservePart(store: Store, ref: number, hash: number, from: number, to: number): boolean {
    if (!this.isWatched) return true;
    this.saveForSnapshot(store, ref, hash);
    if (this.#journal?.preservePart(store, ref, from, to) === false) return false;
    const { entries } = store;
    return (
      this.#running === null ||
      entries.wide.isCold(ref) ||
      !this.#running.images.holds(entries.valueBuffer(ref))
    );
  }

  /** Whether a value's own Buffer may be changed in place: a running snapshot may still have to write it, or the journal to restore it. */
  mayChange(buffer: Buffer): boolean {
    if (!this.isWatched) return true;
    return this.#running?.images.holds(buffer) !== true && this.#journal?.retains(buffer) !== true;
  }

  /** Like `preserve`, for a change that the caller can undo by itself. */
  saveForSnapshot(store: Store, ref: number, hash: number): void {
    const snapshot = this.#running;
    if (snapshot !== null && snapshot.mustSave(store, ref, hash)) snapshot.save(ref);
  }
}
