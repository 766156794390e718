/**
 * The leader's side of a snapshot transfer to one follower: a window of chunks that resumes at the offset the follower requests.
 *
 *      0 ......... acceptedBytes ......... sentBytes ......... meta.sizeBytes
 *        the follower has it      in flight        to be sent
 *
 * The transfer requests a snapshot from the driver once, and retries with exponential back-off if none is available.
 */
import type { RaftState } from "./state.ts";
import type { Index, NodeId, SnapshotMeta, SnapshotResponse, SnapshotSource } from "./types.ts";

/** The most unacknowledged chunks per follower. */
export const snapshotChunksInFlightMax: number = 4;
/** Longest pause before the driver is asked again, in election timeouts. */
const RETRY_ELECTION_TIMEOUTS_MAX = 8;

const NO_DATA: Uint8Array = new Uint8Array(0);

/** The receiving follower, with the state that outlives a single transfer. */
export interface SnapshotTarget {
  readonly id: NodeId;
  snapshotIndexOffered: Index;
}

export class SnapshotTransfer {
  readonly #state: RaftState;
  readonly #target: SnapshotTarget;
  #meta: SnapshotMeta | null = null;
  #source: SnapshotSource | null = null;
  #acceptedBytes = 0;
  #sentBytes = 0;
  #lastChunkSent = false;
  /** Set after a period without progress. Only then may a response rewind the transfer. */
  #stalled = false;
  #idleTicks = 0;
  #retryInTicks = 0;
  #refusals = 0;
  #minimumIndex: Index = 0;

  constructor(state: RaftState, target: SnapshotTarget) {
    this.#state = state;
    this.#target = target;
    this.#ask();
  }

  /** Starts sending a snapshot, which may be another node's. It is refused if the entries after it are neither in memory nor on disk. */
  available(meta: SnapshotMeta, source: SnapshotSource | null): void {
    if (this.#meta !== null) {
      return;
    }
    if (meta.index < Math.max(this.#minimumIndex, this.#state.forgotten.oldestIndex)) {
      this.unavailable();
      return;
    }
    this.#meta = meta;
    this.#source = source;
    this.#target.snapshotIndexOffered = meta.index;
    this.#minimumIndex = meta.index;
    this.#retryInTicks = 0;
    this.#restartAt(0);
    this.#fill();
  }

  /** Called when the driver has no snapshot, or cannot read the one it offered. */
  unavailable(): void {
    if (this.#retryInTicks > 0) {
      // The driver reports each unreadable chunk, but the back-off counts them as one failure.
      return;
    }
    this.#meta = null;
    const timeouts = Math.min(2 ** this.#refusals, RETRY_ELECTION_TIMEOUTS_MAX);
    this.#retryInTicks = timeouts * this.#state.options.electionTimeoutTicks;
    this.#refusals += 1;
  }

  /** Handles a response to a chunk. A response with `installed` ends the transfer and does not arrive here. */
  answered(response: SnapshotResponse): void {
    if (this.#meta === null || response.index !== this.#meta.index) {
      return;
    }
    const wanted = Math.min(response.nextOffsetBytes, this.#meta.sizeBytes);
    if (wanted > this.#acceptedBytes) {
      this.#refusals = 0;
      this.#acceptedBytes = wanted;
      this.#sentBytes = Math.max(this.#sentBytes, wanted);
      this.#stalled = false;
      this.#idleTicks = 0;
    } else if (wanted < this.#acceptedBytes && this.#stalled) {
      // The follower has less than it reported, so it has restarted. A delayed response looks the same, so rewind only
      // a stalled transfer.
      this.#restartAt(wanted);
    }
    this.#fill();
  }

  /** Called when in-flight chunks may have been lost. */
  stall(): void {
    this.#stalled = true;
  }

  /** Called on each heartbeat response from the follower. */
  heard(): void {
    if (this.#stalled && this.#idleTicks > this.#state.options.heartbeatIntervalTicks) {
      this.#resend();
    }
  }

  tick(active: boolean): void {
    if (this.#meta === null) {
      this.#tickRetry(active);
      return;
    }
    this.#idleTicks += 1;
    if (active && this.#idleTicks >= this.#state.options.electionTimeoutTicks) {
      this.#resend();
    }
  }

  #tickRetry(active: boolean): void {
    if (this.#retryInTicks === 0 || !active) {
      return;
    }
    this.#retryInTicks -= 1;
    if (this.#retryInTicks === 0) {
      this.#ask();
    }
  }

  #ask(): void {
    this.#minimumIndex = Math.max(this.#state.log.snapshotIndex, this.#target.snapshotIndexOffered);
    this.#state.outbox.wantSnapshot({ to: this.#target.id, minimumIndex: this.#minimumIndex });
  }

  /** Resends from the acknowledged offset. The last chunk is always resent, because its response reports completion. */
  #resend(): void {
    if (this.#meta === null) {
      return;
    }
    const { snapshotChunkBytes } = this.#state.options;
    const { sizeBytes } = this.#meta;
    // Only a fully acknowledged snapshot steps back by a chunk. A partial one must resume exactly at the acknowledged offset.
    const whole = this.#acceptedBytes >= sizeBytes;
    this.#sentBytes = whole ? Math.max(0, sizeBytes - snapshotChunkBytes) : this.#acceptedBytes;
    this.#lastChunkSent = false;
    this.#stalled = true;
    this.#idleTicks = 0;
    this.#fill();
  }

  #restartAt(offsetBytes: number): void {
    this.#acceptedBytes = offsetBytes;
    this.#sentBytes = offsetBytes;
    this.#lastChunkSent = false;
    this.#idleTicks = 0;
  }

  #fill(): void {
    const meta = this.#meta;
    if (meta === null) {
      return;
    }
    const { snapshotChunkBytes } = this.#state.options;
    const windowBytes = snapshotChunksInFlightMax * snapshotChunkBytes;
    while (!this.#lastChunkSent && this.#sentBytes - this.#acceptedBytes < windowBytes) {
      const lengthBytes = Math.min(snapshotChunkBytes, meta.sizeBytes - this.#sentBytes);
      const done = this.#sentBytes + lengthBytes >= meta.sizeBytes;
      this.#state.outbox.send({
        kind: "snapshotChunk",
        from: this.#state.id,
        to: this.#target.id,
        term: this.#state.term,
        meta,
        source: this.#source,
        offsetBytes: this.#sentBytes,
        lengthBytes,
        done,
        data: NO_DATA,
      });
      this.#sentBytes += lengthBytes;
      this.#lastChunkSent = done;
    }
  }
}
