/**
 * Tracks the running snapshot and the epoch with which new entries are stamped. Each snapshot starts a new epoch, so it can recognize the
 * entries written after its start (see `snapshot-writer.ts`). The journal of a request needs the same notice before each change as a
 * snapshot does, so it is passed on from here.
 */
import type { EntryJournal } from "./entry-journal.ts";
import { KeyspaceError } from "./errors.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";
import type { Store } from "./store.ts";

const EPOCH_MASK = 0xffff;
/** After this many consecutive cancelled snapshots, the epoch could wrap around to one that is still in use. */
const CANCELLED_MAX = 0xfff0;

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
    return frozen + snapshot.pendingBytes;
  }

  /** Throws SNAPSHOT_RUNNING if a snapshot is in progress. `version` is the format version. */
  begin(store: Store, version: number): SnapshotWriter {
    if (this.#running !== null) {
      throw new KeyspaceError("SNAPSHOT_RUNNING", "a snapshot of the keyspace is being taken");
    }
    if (this.#cancelledInARow >= CANCELLED_MAX) {
      this.#stampAll(store);
    }
    this.current = (this.current + 1) & EPOCH_MASK;
    this.#running = new SnapshotWriter({
      store,
      epoch: this.current,
      version,
      onEnd: (outcome) => {
        this.#running = null;
        this.isWatched = this.#journal !== null;
        this.#cancelledInARow = outcome === "done" ? 0 : this.#cancelledInARow + 1;
      },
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
      !this.#running.holds(entries.valueBuffer(ref))
    );
  }

  /** Whether a value's own Buffer may be changed in place: a running snapshot may still have to write it, or the journal to restore it. */
  mayChange(buffer: Buffer): boolean {
    if (!this.isWatched) return true;
    return this.#running?.holds(buffer) !== true && this.#journal?.retains(buffer) !== true;
  }

  /** Like `preserve`, for a change that the caller can undo by itself. */
  saveForSnapshot(store: Store, ref: number, hash: number): void {
    const snapshot = this.#running;
    if (snapshot !== null && snapshot.mustSave(store, ref, hash)) snapshot.save(ref);
  }

  #stampAll(store: Store): void {
    const { index, entries } = store;
    index.walk(0, Infinity, (ref) => {
      entries.setEpoch(ref, this.current);
      return true;
    });
    this.#cancelledInARow = 0;
  }
}
