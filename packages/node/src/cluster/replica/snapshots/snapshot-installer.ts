/** Stores a snapshot from the leader's chunks and restores it into a new state machine, while the current one keeps serving. */
import type { Index, SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import type { SnapshotSink, SnapshotStore } from "@ferrite/storage";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import { SnapshotReader } from "../../../engine/state-machine/snapshot-format.ts";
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
  const reader = new SnapshotReader(machine.keyspace, (header) =>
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

export class SnapshotInstaller {
  readonly #store: SnapshotStore;
  readonly #newMachine: () => StateMachine;
  readonly #events: SnapshotInstallerEvents;
  #incoming: {
    readonly meta: SnapshotMeta;
    readonly sink: SnapshotSink;
    nextOffsetBytes: number;
    /** The last chunk has arrived. */
    isWhole: boolean;
  } | null = null;
  /** The durable snapshot that is being loaded. */
  #restoring: SnapshotMeta | null = null;

  constructor(
    store: SnapshotStore,
    newMachine: () => StateMachine,
    events: SnapshotInstallerEvents,
  ) {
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
      incoming?.sink.abort();
      if (chunk.offsetBytes !== 0) {
        // The chunk belongs to a transfer that this node has abandoned, so ask for the beginning.
        this.#incoming = null;
        this.#events.onStored(chunk.meta, 0);
        return;
      }
      incoming = {
        meta: chunk.meta,
        sink: this.#store.create(chunk.meta),
        nextOffsetBytes: 0,
        isWhole: false,
      };
      this.#incoming = incoming;
    }
    if (chunk.offsetBytes !== incoming.nextOffsetBytes) {
      this.#events.onStored(incoming.meta, incoming.nextOffsetBytes);
      return;
    }
    const current = incoming;
    current.isWhole = chunk.done;
    current.nextOffsetBytes += chunk.data.length;
    const endOffsetBytes = current.nextOffsetBytes;
    current.sink.write(chunk.data, (error) => {
      if (this.#incoming !== current) return;
      if (error !== null) this.#fail(current, error);
      else if (!chunk.done) this.#events.onStored(current.meta, endOffsetBytes);
    });
    if (chunk.done) this.#commit(current);
  }

  /**
   * Abandons a partial transfer once the log has brought this node to its index. The rest may never arrive, and an open transfer prevents
   * this node from taking snapshots.
   */
  caughtUp(appliedIndex: Index): void {
    const incoming = this.#incoming;
    if (incoming === null || incoming.isWhole || incoming.meta.index > appliedIndex) return;
    incoming.sink.abort();
    this.#incoming = null;
  }

  /** Abandons any transfer or restore in progress. */
  cancel(): void {
    this.#incoming?.sink.abort();
    this.#incoming = null;
    this.#restoring = null;
  }

  #commit(current: { readonly meta: SnapshotMeta; readonly sink: SnapshotSink }): void {
    current.sink.commit((error) => {
      if (this.#incoming !== current) return;
      if (error !== null) return this.#fail(current, error);
      this.#incoming = null;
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

  #fail(failed: { readonly meta: SnapshotMeta; readonly sink: SnapshotSink }, error: Error): void {
    failed.sink.abort();
    this.#incoming = null;
    this.#events.onFailed(failed.meta, error);
  }
}
