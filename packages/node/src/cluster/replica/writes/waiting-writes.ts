/**
 * Client batches that wait on the leader until eviction has freed memory. The queue is FIFO. If batches were refused and retried instead,
 * the fastest node would always take the freed memory and starve the others.
 */
import type { NodeId } from "@ferrite/raft";

/** A placeholder for this node's own next batch, which stays in `Proposals`. */
const OWN = null;

export interface WaitingWritesPorts {
  /** Whether a batch of this size must wait. */
  holds(sizeBytes: number): boolean;
  /** Appends or refuses a forwarded batch. */
  take(from: NodeId, batch: Buffer): void;
}

interface Waiting {
  readonly from: NodeId;
  readonly batch: Buffer;
}

export class WaitingWrites {
  readonly #ports: WaitingWritesPorts;
  #queue: (Waiting | typeof OWN)[] = [];
  /** The size passed to `mayTakeOwn` since the last `work`, or 0. */
  #ownBytes = 0;

  constructor(ports: WaitingWritesPorts) {
    this.#ports = ports;
  }

  /** Called on a leader change. The origins resend their batches. */
  clear(): void {
    this.#queue = [];
    this.#ownBytes = 0;
  }

  /** Whether this node's own batch is at the head of the queue and fits. */
  mayTakeOwn(sizeBytes: number): boolean {
    this.#ownBytes = sizeBytes;
    if (this.#queue.length > 0 && this.#queue[0] !== OWN) {
      if (!this.#queue.includes(OWN)) this.#queue.push(OWN);
      return false;
    }
    const isHeld = this.#ports.holds(sizeBytes);
    if (isHeld && this.#queue.length === 0) this.#queue.push(OWN);
    if (!isHeld && this.#queue.length > 0) this.#queue.shift();
    return !isHeld;
  }

  receive(from: NodeId, batch: Buffer): void {
    if (this.#queue.length === 0 && !this.#ports.holds(batch.length)) {
      return this.#ports.take(from, batch);
    }
    if (!this.#queue.some((other) => isRepeated(other, from, batch))) {
      this.#queue.push({ from, batch });
    }
  }

  /** Called in every pass of the replica's loop. Returns true if another pass is needed to append this node's own batch. */
  work(): boolean {
    const ownBytes = this.#ownBytes;
    this.#ownBytes = 0;
    // The placeholder is unused, because the batch's clients have already had their replies.
    if (this.#queue[0] === OWN && ownBytes === 0) this.#queue.shift();
    for (let first = this.#queue[0]; first; first = this.#queue[0]) {
      if (this.#ports.holds(first.batch.length)) return false;
      this.#queue.shift();
      this.#ports.take(first.from, first.batch);
    }
    return this.#queue.length > 0 && !this.#ports.holds(ownBytes);
  }
}

/** Whether the batch is a resent copy of one that is already queued. */
function isRepeated(waiting: Waiting | typeof OWN, from: NodeId, batch: Buffer): boolean {
  return waiting !== OWN && waiting.from === from && waiting.batch.equals(batch);
}
