/**
 * The main thread's handle on a vector thread, the worker that indexes and searches vectors. Vectors are grouped into
 * numbered spaces. Small spaces stay on the main thread (`NearVectors`), and the worker starts with the first large
 * one. A worker that crashes ("is lost") is restarted empty; its owner is notified and sends all vectors again.
 */
import type { Worker } from "node:worker_threads";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { EventLoop, LoopTimer } from "../../platform/os/event-loop.ts";
import { GATHERED_MS, RESTARTS, type ThreadLimits } from "./limits.ts";
import { NearVectors } from "./near-vectors.ts";
import type {
  VectorReport,
  VectorRequest,
  VectorSearch,
  VectorChanges,
} from "./vector-messages.ts";
import { DIMENSIONS_MAX } from "../vectors/memory-map.ts";
import { startWorker } from "../../platform/os/worker-thread.ts";

interface VectorsThreadOptions {
  readonly logger: ServerLogger;
  /** Tests replace the worker. */
  readonly startWorker?: (() => Worker) | undefined;
  /** What the vectors belong to, in the plural. Used in the log and in the thread's name. */
  readonly owners: string;
  readonly limits: ThreadLimits;
  readonly loop: EventLoop;
  /** Called when the thread was lost with all vectors. */
  lost(): void;
  /** Called when vectors may be sent again. */
  roomMade(): void;
}

export class VectorsThread {
  readonly #options: VectorsThreadOptions;
  readonly #searches = new Map<number, (numbers: Uint32Array | null) => void>();
  readonly #batch = new VectorBatch();
  readonly #near: NearVectors;
  /** Bytes sent and not yet acknowledged. */
  #sentBytes = 0;
  #usedBytes = 0;
  #lastSearch = 0;
  #worker: Worker | null = null;
  #restart: LoopTimer | null = null;
  #startedAtMs = 0;
  /** Consecutive losses of short-lived threads. */
  #lossesInARow = 0;
  /** Threads lost since the node started. */
  lossCount = 0;
  /** The reason for the last loss. */
  #reason = "";
  #isClosed = false;
  #sentAtMs = -Infinity;
  /** The timer that will send the current batch. */
  #sending: LoopTimer | null = null;

  constructor(options: VectorsThreadOptions) {
    this.#options = options;
    this.#near = new NearVectors(options.limits.nearNumbersMax);
  }

  /** Whether more vectors may be added. If not, `roomMade` is called later. */
  get hasRoom(): boolean {
    const waitingBytes = this.#sentBytes + this.#batch.bytes;
    if (this.#isClosed || this.#restart !== null) return false;
    return waitingBytes < this.#options.limits.sentBytesMax;
  }

  /** Why searches should not wait: the thread keeps exiting and its restart is delayed. Otherwise null. */
  get refusal(): string | null {
    if (this.#restart === null || this.#lossesInARow <= RESTARTS.waitedForMax) return null;
    return (
      `the vector index thread exited ${this.#lossesInARow} times, most recently because of ` +
      `this: ${this.#reason}`
    );
  }

  /** Memory of all vectors, with the thread's part as last reported. */
  get usedBytes(): number {
    return this.#usedBytes + this.#near.usedBytes;
  }

  /** Like all changes, this is batched until `send` at the latest. */
  add(space: number, number: number, vector: Float32Array): void {
    if (this.#near.takes(space)) {
      const rows = this.#near.add(space, number, vector);
      if (rows === null) return;
      this.#sentBytes += rows.words.byteLength;
      return this.#post({ kind: "rows", rows });
    }
    if (!this.#batch.hasRoomFor(vector)) this.#sendNow();
    this.#batch.add(space, number, vector);
  }

  remove(space: number, number: number): void {
    if (this.#near.keeps(space)) return this.#near.remove(space, number);
    // Without a worker or a batch, there is nothing to remove.
    if (this.#worker === null && this.#batch.isEmpty) return;
    this.#batch.remove(space, number);
  }

  /**
   * Sends the batch, at most once per `GATHERED_MS`, because a message costs more than adding a vector. A search
   * flushes the batch at once.
   */
  send(): void {
    if (this.#batch.isEmpty || this.#sending !== null) return;
    const { loop } = this.#options;
    const waitMs = this.#sentAtMs + GATHERED_MS - loop.nowMs();
    if (waitMs <= 0) return this.#sendNow();
    this.#sending = loop.after(waitMs, () => {
      this.#sending = null;
      this.#sendNow();
    });
  }

  #sendNow(): void {
    if (this.#batch.isEmpty || this.#isClosed) return;
    this.#sentAtMs = this.#options.loop.nowMs();
    this.#sentBytes += this.#batch.bytes;
    this.#post({ kind: "change", changes: this.#batch.take() });
  }

  /** Removes all vectors of a space. */
  drop(space: number): void {
    if (this.#near.keeps(space)) return this.#near.drop(space);
    this.#near.takeBack(space);
    this.#sendNow();
    if (this.#worker !== null) this.#post({ kind: "drop", space });
  }

  clear(): void {
    this.#batch.clear();
    this.#near.clear();
    if (this.#worker !== null) this.#post({ kind: "clear" });
  }

  /** Vector numbers, best first if the search compares them. Null if the thread was lost meanwhile. */
  find(search: VectorSearch): Promise<Uint32Array | null> {
    if (this.#near.keeps(search.space)) return Promise.resolve(this.#near.find(search));
    this.#sendNow();
    if (this.#worker === null) return Promise.resolve(null);
    const id = ++this.#lastSearch;
    return new Promise((resolve) => {
      this.#searches.set(id, resolve);
      this.#post({ kind: "search", id, search });
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#restart?.close();
    this.#sending?.close();
    const worker = this.#worker;
    this.#worker = null;
    this.#endSearches();
    await worker?.terminate();
  }

  #post(request: VectorRequest): void {
    this.#worker ??= this.#start();
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread has no origin
    this.#worker.postMessage(request);
  }

  #start(): Worker {
    const { owners, loop } = this.#options;
    const worker =
      this.#options.startWorker?.() ??
      startWorker(import.meta.url, "./vectors-worker", { name: `ferrite-${owners}` });
    this.#startedAtMs = loop.nowMs();
    // An idle thread must not keep the process alive.
    worker.unref();
    worker.on("message", (report: VectorReport) => this.#onReport(worker, report));
    worker.on("error", (error: Error) => this.#onLost(worker, error.message));
    worker.on("exit", () => this.#onLost(worker, "it exited unexpectedly"));
    return worker;
  }

  #onReport(worker: Worker, report: VectorReport): void {
    if (worker !== this.#worker) return;
    if (report.kind === "found") {
      const found = this.#searches.get(report.id);
      this.#searches.delete(report.id);
      found?.(report.numbers);
      return;
    }
    this.#usedBytes = report.usedBytes;
    const hadRoom = this.hasRoom;
    this.#sentBytes -= report.bytes;
    if (!hadRoom && this.hasRoom) this.#options.roomMade();
  }

  /** An `error` event is followed by `exit`; only the first counts. */
  #onLost(worker: Worker, reason: string): void {
    if (worker !== this.#worker) return;
    this.#worker = null;
    this.#batch.clear();
    this.#near.clear();
    this.#sentBytes = 0;
    this.#sentAtMs = -Infinity;
    this.#sending?.close();
    this.#sending = null;
    this.#usedBytes = 0;
    this.#reason = reason;
    this.#restart = this.#options.loop.after(this.#countLoss(), () => {
      this.#restart = null;
      this.#options.roomMade();
    });
    this.#options.lost();
    this.#endSearches();
  }

  /** Returns the restart delay. Logging stops once searches are refused. */
  #countLoss(): number {
    const { logger, limits, loop, owners } = this.#options;
    if (loop.nowMs() - this.#startedAtMs >= RESTARTS.soundMs) this.#lossesInARow = 0;
    const wantedMs = limits.restartDelayMs * RESTARTS.growth ** this.#lossesInARow;
    const delayMs = Math.min(wantedMs, limits.restartDelayMsMax);
    this.lossCount++;
    this.#lossesInARow++;
    const facts = { owners, reason: this.#reason, delayMs };
    if (this.#lossesInARow <= RESTARTS.waitedForMax) {
      logger.error(facts, "the vector index thread exited");
    } else if (this.#lossesInARow === RESTARTS.waitedForMax + 1) {
      logger.error(facts, "the vector index thread keeps exiting: searches are refused");
    }
    return delayMs;
  }

  #endSearches(): void {
    for (const found of this.#searches.values()) found(null);
    this.#searches.clear();
  }
}

/** Room for 16 vectors of the maximum size. */
const FLOATS = 16 * DIMENSIONS_MAX;
const WORD_BYTES = 4;

/** Vector changes, packed for one message. */
class VectorBatch {
  #words: number[] = [];
  readonly #floats = new Float32Array(FLOATS);
  #floatCount = 0;

  get isEmpty(): boolean {
    return this.#words.length === 0;
  }

  /** The size of the message. */
  get bytes(): number {
    return (this.#words.length + this.#floatCount) * WORD_BYTES;
  }

  hasRoomFor(vector: Float32Array): boolean {
    return this.#floatCount + vector.length <= FLOATS;
  }

  /** Requires `hasRoomFor(vector)`. */
  add(space: number, number: number, vector: Float32Array): void {
    this.#words.push(space, number, vector.length);
    this.#floats.set(vector, this.#floatCount);
    this.#floatCount += vector.length;
  }

  remove(space: number, number: number): void {
    this.#words.push(space, number, 0);
  }

  /** Empties the batch. Post the result before the next `add`, because it may share the batch's memory. */
  take(): VectorChanges {
    const floats = this.#floats.subarray(0, this.#floatCount);
    const changes = {
      words: Uint32Array.from(this.#words),
      // Posting copies the whole buffer behind a view, so a short view is sliced. A nearly full one is not, as large
      // copies trigger more full GCs.
      floats: floats.length > FLOATS - DIMENSIONS_MAX ? floats : floats.slice(),
    };
    this.clear();
    return changes;
  }

  clear(): void {
    this.#words = [];
    this.#floatCount = 0;
  }
}
