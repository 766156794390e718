/**
 * Delivers other nodes' batches in order, usually at once. With thousands of subscribers a batch takes several event
 * loop ticks, and the next one waits until sending has caught up. Publishers wait for the reply, which gives
 * backpressure.
 */
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import { BATCH_BYTES_MAX, DUE_BYTES_MAX, DELIVERIES_PER_TICK_MAX } from "./limits.ts";
import { readMessages } from "./message-batch.ts";

export interface DueBatchesPorts {
  /** See Deliveries.deliverRun. */
  deliverRun(publications: readonly Publication[], receivers: number[]): number;
  hasSubscribers(): boolean;
  isSendingBehind(): boolean;
  soon(run: () => void): void;
}

interface DueBatch {
  readonly bytes: Buffer;
  /** Null until the batch is at the front, because short messages take many times their size as objects. */
  publications: readonly Publication[] | null;
  /** Receiver counts of the messages delivered so far. */
  readonly receivers: number[];
  readonly done: (receivers: readonly number[]) => void;
}

export class DueBatches {
  readonly #ports: DueBatchesPorts;
  readonly #batches: DueBatch[] = [];
  #sizeBytes = 0;
  #isPlanned = false;

  constructor(ports: DueBatchesPorts) {
    this.#ports = ports;
  }

  /** `done` gets the receiver count of each message, or no counts if this node has no subscribers. */
  add(bytes: Buffer, done: DueBatch["done"]): void {
    this.#batches.push({ bytes, publications: null, receivers: [], done });
    this.#sizeBytes += bytes.length;
    this.goOn();
  }

  /** Call when sending has caught up. */
  goOn(): void {
    let handoutsLeft = this.#isPlanned ? 0 : DELIVERIES_PER_TICK_MAX;
    // Delivering the whole backlog at once could exceed a subscriber's output buffer limit.
    let bytesLeft = BATCH_BYTES_MAX;
    while (this.#batches.length > 0) {
      const batch = this.#batches[0];
      const { bytes, receivers, done } = batch;
      const mayWait = this.#sizeBytes <= DUE_BYTES_MAX;
      if (mayWait && receivers.length === 0 && this.#ports.isSendingBehind()) return;
      const publications = (batch.publications ??= this.#ports.hasSubscribers()
        ? readMessages(bytes)
        : []);
      while (receivers.length < publications.length) {
        if (mayWait && (handoutsLeft <= 0 || bytesLeft <= 0)) return this.#plan();
        handoutsLeft -= this.#ports.deliverRun(publications, receivers);
      }
      this.#batches.shift();
      this.#sizeBytes -= bytes.length;
      bytesLeft -= bytes.length;
      done(receivers);
    }
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#ports.soon(() => {
      this.#isPlanned = false;
      this.goOn();
    });
  }
}
