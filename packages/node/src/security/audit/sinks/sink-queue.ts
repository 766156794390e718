/**
 * A bounded, ordered queue for one receiver, with exponential backoff. A slow or unreachable receiver loses only its own records.
 * Unconfirmed records are resent, so duplicates (with the same `id`) are possible. Every dropped record is counted.
 *
 *   queue --> deliver --> delivered
 *     ^          '------> unsettled --> delivered       a receiver that confirms nothing (sink.ts)
 *     '-------------------------' its connection is lost
 */
import type { SealedRecord } from "../chain.ts";
import type { AuditClock } from "../clock.ts";
import { Backoff, nextBatch } from "../delivery.ts";
import { BATCH_RECORDS_MAX } from "../limits.ts";
import { BatchRefused, type Receiver } from "./sink.ts";

/** An "unsettled" batch: it was sent to a receiver without acknowledgements, and may not have arrived. */
interface SentBatch {
  readonly records: readonly SealedRecord[];
  readonly cancelSettling: () => void;
}

export class SinkQueue {
  /** A failed delivery is tried again. A dropped record will never reach this receiver. */
  readonly counters = { delivered: 0, failures: 0, dropped: 0 };
  readonly #receiver: Receiver;
  readonly #clock: AuditClock;
  readonly #bytesMax: number;
  #queue: SealedRecord[] = [];
  /** Oldest first. */
  #unsettled: SentBatch[] = [];
  /** The error that closed the connection of the unsettled batches, until they are requeued. */
  #lost: Error | null = null;
  /** The total size of queued and unsettled records. */
  queuedBytes = 0;
  readonly #backoff: Backoff;
  #untoldDrops = 0;
  /** Why the last delivery failed, until one succeeds. */
  failure: Error | null = null;
  #isRunning = false;
  #closing = false;
  #idle: Promise<void> = Promise.resolve();

  constructor(receiver: Receiver, clock: AuditClock, bytesMax: number) {
    this.#receiver = receiver;
    this.#clock = clock;
    this.#backoff = new Backoff(clock);
    this.#bytesMax = bytesMax;
    receiver.settling?.onLost((error) => {
      // An idle connection may end. The next delivery makes a new one.
      if (this.#unsettled.length === 0 && !this.#isRunning) return;
      this.#lost = error;
      if (!this.#closing) this.#start();
    });
  }

  get name(): string {
    return this.#receiver.name;
  }

  get queuedRecords(): number {
    return this.#unsettled.reduce((sum, { records }) => sum + records.length, this.#queue.length);
  }

  enqueue(record: SealedRecord): void {
    if (this.#closing || this.queuedBytes + record.line.length > this.#bytesMax) {
      this.#drop(1);
      return;
    }
    this.#queue.push(record);
    this.queuedBytes += record.line.length;
    this.#start();
  }

  /** Returns and resets the count of unreported drops. Returns 0 until the receiver accepts records again. */
  takeDrops(): number {
    if (this.#untoldDrops === 0 || this.failure !== null) return 0;
    if (this.queuedBytes > this.#bytesMax / 2) return 0;
    const drops = this.#untoldDrops;
    this.#untoldDrops = 0;
    return drops;
  }

  /** Delivers what is queued, unless that fails or takes longer than `timeoutMs`; the rest counts as dropped. */
  async close(timeoutMs: number): Promise<void> {
    this.#closing = true;
    const timeIsUp = Promise.withResolvers<void>();
    const cancel = this.#clock.after(timeoutMs, timeIsUp.resolve);
    this.#backoff.wake();
    await Promise.race([this.#idle, timeIsUp.promise]);
    cancel();
    this.#drop(this.#queue.splice(0).length);
    try {
      await this.#receiver.close?.();
    } catch (error) {
      this.#lost ??= error as Error;
    }
    for (const { records, cancelSettling } of this.#unsettled.splice(0)) {
      cancelSettling();
      if (this.#lost === null) this.counters.delivered += records.length;
      else this.#drop(records.length);
    }
    this.queuedBytes = 0;
  }

  #start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#idle = this.#run();
  }

  async #run(): Promise<void> {
    let countMax = BATCH_RECORDS_MAX;
    while (this.#queue.length > 0 || this.#lost !== null) {
      const lost = this.#lost;
      if (lost !== null) {
        if (this.#takeBack() && !(await this.#mayRetry(lost))) break;
        continue;
      }
      const batch = nextBatch(this.#queue, countMax);
      try {
        const rejected = await this.#receiver.deliver(batch);
        const records = this.#queue.splice(0, batch.length);
        if (this.#receiver.settling === undefined) this.#arrived(records, rejected);
        else this.#settle(records, this.#receiver.settling.settlesMs);
        countMax = BATCH_RECORDS_MAX;
      } catch (error) {
        if (error instanceof BatchRefused) {
          this.#failed(error);
          countMax = this.#halve(batch.length);
          continue;
        }
        // The unsettled batches used the same connection, so they must be resent too.
        this.#takeBack();
        if (!(await this.#mayRetry(error as Error))) break;
      }
    }
    this.#isRunning = false;
  }

  #arrived(records: readonly SealedRecord[], rejected: number): void {
    this.failure = null;
    this.#backoff.reset();
    this.counters.delivered += records.length - rejected;
    this.#drop(rejected);
    this.#forget(records);
  }

  #settle(records: readonly SealedRecord[], settlesMs: number): void {
    const cancelSettling = this.#clock.after(settlesMs, () => {
      if (this.#lost !== null) return;
      this.#unsettled.shift();
      this.#arrived(records, 0);
    });
    this.#unsettled.push({ records, cancelSettling });
  }

  /** Moves unsettled records back to the front of the queue, and returns whether there were any. */
  #takeBack(): boolean {
    this.#lost = null;
    const sent = this.#unsettled.splice(0);
    for (const { cancelSettling } of sent) cancelSettling();
    this.#queue = [...sent.flatMap(({ records }) => records), ...this.#queue];
    return sent.length > 0;
  }

  #failed(error: Error): void {
    this.failure = error;
    this.counters.failures++;
  }

  /** Waits for the backoff and returns true, or returns false if the queue is closing. */
  async #mayRetry(error: Error): Promise<boolean> {
    this.#failed(error);
    if (this.#closing) return false;
    await this.#backoff.pause();
    return true;
  }

  /** Bisects a refused batch, so that only the offending record is dropped. */
  #halve(count: number): number {
    if (count > 1) return Math.ceil(count / 2);
    this.#forget(this.#queue.splice(0, 1));
    this.#drop(1);
    return BATCH_RECORDS_MAX;
  }

  #forget(records: readonly SealedRecord[]): void {
    for (const { line } of records) this.queuedBytes -= line.length;
  }

  #drop(count: number): void {
    this.counters.dropped += count;
    this.#untoldDrops += count;
  }
}
