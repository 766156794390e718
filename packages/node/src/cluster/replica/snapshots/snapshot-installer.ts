/**
 * Stores a snapshot from the leader's chunks and restores it into a new state machine, while the current one keeps serving.
 * The segments of cold values that its header names are fetched meanwhile, and it is committed only once they are durable.
 */
import type { Index, SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import {
  segmentsOf,
  type ColdSegment,
  type SnapshotSink,
  type SnapshotStore,
} from "@ferrite/storage";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import {
  SnapshotHeaderReader,
  SnapshotReader,
} from "../../../engine/state-machine/snapshot-format.ts";
import type { ColdTier } from "../tiering/cold-tier.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";

const READ_BYTES = 1024 * 1024;

export interface SnapshotInstallerEvents {
  /** The chunk is written; the next one may begin at `nextOffsetBytes`. */
  onStored(meta: SnapshotMeta, nextOffsetBytes: number): void;
  /** The complete snapshot is durable, and is loaded into memory next. */
  onDurable(meta: SnapshotMeta): void;
  /** `machine` holds the snapshot's state. */
  onRestored(meta: SnapshotMeta, machine: StateMachine): void;
  /** The transfer must restart from the beginning. */
  onFailed(meta: SnapshotMeta, error: Error): void;
}

/** Restores a stored snapshot into a fresh state machine. Startup uses this too. */
export function restoreSnapshot(
  store: SnapshotStore,
  meta: SnapshotMeta,
  machine: StateMachine,
  done: (error: Error | null) => void,
  onProgress: (readBytes: number) => void = () => undefined,
): void {
  const reader = new SnapshotReader(machine.keyspace.restore(), (header) =>
    machine.restoreHeader(header, meta),
  );
  let offsetBytes = 0;
  const next = (): void => {
    store.read(meta, { offsetBytes, lengthBytes: READ_BYTES }, (error, bytes) => {
      if (error !== null) return done(error);
      try {
        reader.write(bytes);
        offsetBytes += bytes.length;
        onProgress(offsetBytes);
        if (offsetBytes < meta.sizeBytes && bytes.length > 0) return next();
        if (offsetBytes !== meta.sizeBytes) {
          throw new ReplicaError(
            "BAD_SNAPSHOT",
            `${offsetBytes} of ${meta.sizeBytes} bytes were there`,
          );
        }
        reader.end();
      } catch (failure) {
        return done(failure as Error);
      }
      return done(null);
    });
  };
  next();
}

class Incoming {
  readonly meta: SnapshotMeta;
  readonly sink: SnapshotSink;
  nextOffsetBytes = 0;
  /** The last chunk has arrived. */
  isWhole = false;
  /** Null once the header has been read. */
  head: SnapshotHeaderReader | null = new SnapshotHeaderReader();
  segments: readonly ColdSegment[] = [];
  lacksSegments = false;
  /** Ends the fetching and the protection of the segments. */
  release: (() => void) | null = null;

  constructor(meta: SnapshotMeta, sink: SnapshotSink) {
    this.meta = meta;
    this.sink = sink;
  }
}

export class SnapshotInstaller {
  readonly #store: SnapshotStore;
  readonly #newMachine: () => StateMachine;
  readonly #events: SnapshotInstallerEvents;
  readonly #cold: ColdTier | undefined;
  #incoming: Incoming | null = null;
  /** The durable snapshot that is being loaded. */
  #restoring: SnapshotMeta | null = null;

  constructor(
    store: SnapshotStore,
    newMachine: () => StateMachine,
    events: SnapshotInstallerEvents,
    cold?: ColdTier,
  ) {
    this.#cold = cold;
    this.#store = store;
    this.#newMachine = newMachine;
    this.#events = events;
  }

  get isReceiving(): boolean {
    return this.#incoming !== null;
  }

  /** The core delivers chunks in order. A chunk of another snapshot restarts the transfer. */
  chunk(chunk: SnapshotChunk): void {
    let incoming = this.#incoming;
    if (
      incoming === null ||
      incoming.meta.index !== chunk.meta.index ||
      incoming.meta.term !== chunk.meta.term ||
      chunk.offsetBytes === 0
    ) {
      this.#abandon();
      if (chunk.offsetBytes !== 0) {
        // The chunk belongs to a transfer that this node has abandoned, so ask for the beginning.
        this.#events.onStored(chunk.meta, 0);
        return;
      }
      incoming = this.#incoming = new Incoming(chunk.meta, this.#store.create(chunk.meta));
    }
    if (chunk.offsetBytes !== incoming.nextOffsetBytes) {
      this.#events.onStored(incoming.meta, incoming.nextOffsetBytes);
      return;
    }
    const current = incoming;
    this.#readHeader(current, chunk.data);
    if (this.#incoming !== current) return;
    current.isWhole = chunk.done;
    current.nextOffsetBytes += chunk.data.length;
    const endOffsetBytes = current.nextOffsetBytes;
    current.sink.write(chunk.data, (error) => {
      if (this.#incoming !== current) return;
      if (error !== null) this.#fail(current, error);
      else if (!chunk.done) this.#events.onStored(current.meta, endOffsetBytes);
    });
    this.#commitIfComplete(current);
  }

  #readHeader(current: Incoming, bytes: Uint8Array): void {
    if (this.#cold === undefined || current.head === null) return;
    try {
      const read = current.head.write(bytes);
      if (read === null) return;
      current.head = null;
      current.segments = segmentsOf(read.header.cold);
    } catch (error) {
      return this.#fail(current, error as Error);
    }
    if (current.segments.length === 0) return;
    const { voters, votersOutgoing, learners } = current.meta.configuration;
    current.lacksSegments = true;
    const release = this.#cold.obtain(
      current.segments,
      [...voters, ...votersOutgoing, ...learners],
      (error) => {
        if (this.#incoming !== current) return;
        if (error !== null) return this.#fail(current, error);
        current.lacksSegments = false;
        this.#commitIfComplete(current);
      },
    );
    if (this.#incoming === current) current.release = release;
    else release();
  }

  /**
   * Abandons a partial transfer once the log has brought this node to its index. The rest may never arrive, and an open transfer prevents
   * this node from taking snapshots.
   */
  caughtUp(appliedIndex: Index): void {
    const incoming = this.#incoming;
    if (incoming === null || incoming.isWhole || incoming.meta.index > appliedIndex) return;
    this.#abandon();
  }

  /** Abandons any transfer or restore in progress. */
  cancel(): void {
    this.#abandon();
    this.#restoring = null;
  }

  #abandon(): void {
    this.#incoming?.sink.abort();
    this.#incoming?.release?.();
    this.#incoming = null;
  }

  #commitIfComplete(current: Incoming): void {
    if (this.#incoming !== current || !current.isWhole || current.lacksSegments) return;
    current.sink.commit((error) => {
      if (this.#incoming !== current) return;
      if (error !== null) return this.#fail(current, error);
      this.#incoming = null;
      this.#cold?.files.snapshotSaved(current.segments);
      current.release?.();
      return this.#restore(current.meta);
    });
  }

  #restore(meta: SnapshotMeta): void {
    this.#restoring = meta;
    this.#events.onDurable(meta);
    const machine = this.#newMachine();
    restoreSnapshot(this.#store, meta, machine, (failure) => {
      // The restore was cancelled, so the state must not be replaced.
      if (this.#restoring !== meta) return;
      this.#restoring = null;
      if (failure === null) this.#events.onRestored(meta, machine);
      else this.#events.onFailed(meta, failure);
    });
  }

  #fail(failed: Incoming, error: Error): void {
    this.#abandon();
    this.#events.onFailed(failed.meta, error);
  }
}
