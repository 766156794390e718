/**
 * Tracks the snapshots that are being written. One that began under an earlier key may not exist as a file yet, but will need that key.
 */
import type { SnapshotMeta } from "@ferrite/raft";
import type { AtRestKeys, SnapshotSink, SnapshotStore } from "@ferrite/storage";

/** Snapshots that can be encrypted. */
export interface KeyedSnapshots extends SnapshotStore {
  useKeys(keys: AtRestKeys): void;
}

export class TrackedSnapshots implements SnapshotStore {
  readonly #store: KeyedSnapshots;
  readonly #open = new Set<object>();
  #earlier: ReadonlySet<object> = new Set();

  constructor(store: KeyedSnapshots) {
    this.#store = store;
  }

  useKeys(keys: AtRestKeys): void {
    this.#store.useKeys(keys);
    this.#earlier = new Set(this.#open);
  }

  /** Whether a snapshot that began before the last `useKeys` is still being written. */
  hasEarlier(): boolean {
    return !this.#open.isDisjointFrom(this.#earlier);
  }

  latest(): SnapshotMeta | null {
    return this.#store.latest();
  }

  create(meta: SnapshotMeta): SnapshotSink {
    const sink = this.#store.create(meta);
    const mark = {};
    this.#open.add(mark);
    return {
      write: (bytes, onWritten) => sink.write(bytes, onWritten),
      commit: (onDurable) => {
        sink.commit((error) => {
          this.#open.delete(mark);
          onDurable(error);
        });
      },
      abort: () => {
        this.#open.delete(mark);
        sink.abort();
      },
      get writtenBytes() {
        return sink.writtenBytes;
      },
    };
  }

  read(...request: Parameters<SnapshotStore["read"]>): void {
    this.#store.read(...request);
  }

  prune(keep: number): void {
    this.#store.prune(keep);
  }

  hold(meta: SnapshotMeta): () => void {
    return this.#store.hold(meta);
  }
}
