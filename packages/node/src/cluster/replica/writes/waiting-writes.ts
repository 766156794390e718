/**
 * Batches of clients that wait on the leader until memory is free (eviction/). They go in the order in which they came: were they
 * sent back to be tried again, who is quicker would take the room each time, and the others would never get any.
 */
import type { NodeId } from "@ferrite/raft";

/** The place of this node's own next batch, which `Proposals` keeps and hands over when asked. */
const OWN = null;

export interface WaitingWritesPorts {
  /** Whether a batch of so many bytes has to wait. */
  holds(sizeBytes: number): boolean;
  /** Takes a batch of another node into the log, or refuses it. */
  take(from: NodeId, batch: Buffer): void;
}

interface Waiting {
  readonly from: NodeId;
  readonly batch: Buffer;
}

export class WaitingWrites {
  readonly #ports: WaitingWritesPorts;
  #queue: (Waiting | typeof OWN)[] = [];
  /** Bytes of the own batch that was asked about since the last `work`; 0: none was. */
  #ownBytes = 0;

  constructor(ports: WaitingWritesPorts) {
    this.#ports = ports;
  }

  /** Another leader: whoever sent these sends them again. */
  clear(): void {
    this.#queue = [];
    this.#ownBytes = 0;
  }

  /** Whether it is the turn of an own batch of so many bytes, and there is room for it. */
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

  /** In every round. True when this node's own batch is to be handed over in another one. */
  work(): boolean {
    const ownBytes = this.#ownBytes;
    this.#ownBytes = 0;
    // Nobody has asked for its place: its clients have been answered.
    if (this.#queue[0] === OWN && ownBytes === 0) this.#queue.shift();
    for (let first = this.#queue[0]; first; first = this.#queue[0]) {
      if (this.#ports.holds(first.batch.length)) return false;
      this.#queue.shift();
      this.#ports.take(first.from, first.batch);
    }
    return this.#queue.length > 0 && !this.#ports.holds(ownBytes);
  }
}

/** Its sender heard nothing of it for a while, and sends it once more. */
function isRepeated(waiting: Waiting | typeof OWN, from: NodeId, batch: Buffer): boolean {
  return waiting !== OWN && waiting.from === from && waiting.batch.equals(batch);
}
