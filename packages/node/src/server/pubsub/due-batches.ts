/**
 * Batches of other nodes that may be delivered, in their order. Mostly that is done as they come. With thousands of subscribers one takes
 * several turns, and none is begun while the last is still being sent: its publishers wait for the answer, and so keep their pace.
 */
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import { BATCH_BYTES_MAX, DUE_BYTES_MAX, HANDOUTS_PER_TURN_MAX } from "./limits.ts";
import { readMessages } from "./message-batch.ts";

export interface DueBatchesPorts {
  /** See Deliveries.deliverRun. */
  deliverRun(publications: readonly Publication[], receivers: number[]): number;
  isSendingBehind(): boolean;
  soon(run: () => void): void;
}

interface DueBatch {
  readonly bytes: Buffer;
  /** Null until it is the first: short messages take many times their bytes as objects. */
  publications: readonly Publication[] | null;
  /** Of those that were delivered. */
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

  /** `done` is told how often each message was given. */
  add(bytes: Buffer, done: DueBatch["done"]): void {
    this.#batches.push({ bytes, publications: null, receivers: [], done });
    this.#sizeBytes += bytes.length;
    this.goOn();
  }

  /** To be called when sending is not behind any more. */
  goOn(): void {
    let handoutsLeft = this.#isPlanned ? 0 : HANDOUTS_PER_TURN_MAX;
    // All that has waited, given at once, might be more than a subscriber may have unsent.
    let bytesLeft = BATCH_BYTES_MAX;
    while (this.#batches.length > 0) {
      const batch = this.#batches[0];
      const { bytes, receivers, done } = batch;
      const mayWait = this.#sizeBytes <= DUE_BYTES_MAX;
      if (mayWait && receivers.length === 0 && this.#ports.isSendingBehind()) return;
      const publications = (batch.publications ??= readMessages(bytes));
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
