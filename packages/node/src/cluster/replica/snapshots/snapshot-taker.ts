/**
 * Writes a snapshot in slices of the keyspace, interleaved with other work. The keyspace preserves the old value of any key that changes
 * meanwhile, so the file holds the state at exactly one index.
 */
import type { SnapshotMeta } from "@ferrite/raft";
import {
  copyBytes,
  copyWords,
  WORD_COPY_BYTES_MAX,
  wordsOf,
  type KeyspaceSnapshot,
  type SnapshotSink,
  type SnapshotStore,
  type SnapshotBytes,
} from "@ferrite/storage";
import { encodeHeader } from "../../../engine/state-machine/snapshot-format.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";

/** Index slots visited in one slice: well below 1 ms of work. */
export const SLICE_SLOTS = 1024;
export const SLICE_BYTES: number = 256 * 1024;
/** Space for the record that fills a slice. Entries of up to 16 KiB are written in one piece, and longer ones in parts. */
const SLICE_EXCESS_BYTES = 17 * 1024;
/** The traversal pauses while this many bytes wait for the disk. */
export const UNWRITTEN_BYTES_MAX: number = 8 * 1024 * 1024;

export type SnapshotState = Pick<
  StateMachine,
  "appliedIndex" | "appliedTerm" | "configuration" | "header" | "keyspace"
>;

export interface SnapshotTakerEvents {
  /** Calls `done` once the segments of cold values that the snapshot names are durable. */
  beforeCommit?(done: (error: Error | null) => void): void;
  /** The disk has caught up, so the traversal can continue. */
  onRunnable(): void;
  /** The snapshot is durable and is now the newest. */
  onTaken(meta: SnapshotMeta): void;
  onFailed(error: Error): void;
}

export class SnapshotTaker {
  readonly #events: SnapshotTakerEvents;
  readonly #meta: SnapshotMeta;
  readonly #walk: KeyspaceSnapshot;
  readonly #sink: SnapshotSink;
  readonly #slice: SliceBytes = new SliceBytes(SLICE_BYTES + SLICE_EXCESS_BYTES);
  #unwrittenBytes = 0;
  #sizeBytes = 0;
  #state: "walking" | "committing" | "ended" = "walking";

  /** Begins a snapshot of the state as it is now. */
  constructor(machine: SnapshotState, store: SnapshotStore, events: SnapshotTakerEvents) {
    this.#events = events;
    this.#meta = {
      index: machine.appliedIndex,
      term: machine.appliedTerm,
      configuration: machine.configuration,
      sizeBytes: 0,
    };
    this.#sink = store.create(this.#meta);
    this.#walk = machine.keyspace.beginSnapshot();
    this.#write(encodeHeader(machine.header()));
  }

  get index(): number {
    return this.#meta.index;
  }

  /** Whether another slice can be done now (false: it waits for the disk, or all is done). */
  get isRunnable(): boolean {
    return this.#state === "walking" && this.#unwrittenBytes < UNWRITTEN_BYTES_MAX;
  }

  /** One slice of the walk. */
  step(): void {
    if (!this.isRunnable) return;
    const done = this.#walk.step(this.#slice, { slots: SLICE_SLOTS, bytes: SLICE_BYTES });
    if (this.#slice.length >= SLICE_BYTES || (done && this.#slice.length > 0)) {
      const bytes = this.#slice.take();
      this.#write(bytes, () => this.#slice.giveBack(bytes));
    }
    if (!done) return;
    this.#state = "committing";
    if (this.#events.beforeCommit === undefined) return this.#commit();
    this.#events.beforeCommit((error) => {
      if (this.#state !== "committing") return;
      if (error === null) return this.#commit();
      this.cancel();
      this.#events.onFailed(error);
    });
  }

  #commit(): void {
    this.#sink.commit((error) => {
      if (this.#state !== "committing") return;
      this.#state = "ended";
      if (error === null) this.#events.onTaken({ ...this.#meta, sizeBytes: this.#sizeBytes });
      else this.#events.onFailed(error);
    });
  }

  /** Aborts the snapshot, because the state was replaced or the node is stopping. */
  cancel(): void {
    if (this.#state === "walking") this.#walk.cancel();
    if (this.#state !== "ended") this.#sink.abort();
    this.#state = "ended";
  }

  #write(bytes: Buffer, onWritten?: () => void): void {
    this.#unwrittenBytes += bytes.length;
    this.#sizeBytes += bytes.length;
    this.#sink.write(bytes, (error) => {
      const hasWaited = !this.isRunnable;
      this.#unwrittenBytes -= bytes.length;
      onWritten?.();
      if (error === null && hasWaited && this.isRunnable) this.#events.onRunnable();
      if (error === null || this.#state === "ended") return;
      this.cancel();
      this.#events.onFailed(error);
    });
  }
}

/**
 * Buffers a snapshot's records for the disk in a few recycled buffers. A new buffer per slice would use untouched memory, up to the
 * snapshot's size before the next garbage collection, and cause a page fault for every page.
 */
export class SliceBytes implements SnapshotBytes {
  readonly #usualBytes: number;
  readonly #spare: Buffer[] = [];
  #buffer: Buffer;
  length = 0;

  /** A buffer that has to grow beyond `usualBytes` is not recycled. */
  constructor(usualBytes: number) {
    this.#usualBytes = usualBytes;
    this.#buffer = Buffer.allocUnsafeSlow(usualBytes);
  }

  append(source: Uint8Array, start: number, end: number): void {
    const needed = this.length + (end - start);
    if (needed > this.#buffer.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(grown, 0, 0, this.length);
      this.giveBack(this.#buffer);
      this.#buffer = grown;
    }
    if (end - start > WORD_COPY_BYTES_MAX) copyBytes(source, start, end, this.#buffer, this.length);
    else copyWords(wordsOf(source), start, end - start, wordsOf(this.#buffer), this.length);
    this.length = needed;
  }

  /** Returns the bytes appended since the last call. They stay valid until `giveBack`. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(0, this.length);
    this.#buffer = this.#spare.pop() ?? Buffer.allocUnsafeSlow(this.#usualBytes);
    this.length = 0;
    return bytes;
  }

  /** Call this once per result of `take`, when it is no longer in use. */
  giveBack({ buffer }: Buffer): void {
    if (buffer.byteLength === this.#usualBytes) this.#spare.push(Buffer.from(buffer));
  }
}
