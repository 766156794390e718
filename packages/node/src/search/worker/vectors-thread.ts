/**
 * A thread with vectors, as the main thread sees it. It starts with the first space that is large. One that is lost is started anew, and
 * then has none: whoever owns it is told, and sends them all again.
 */
import { Worker } from "node:worker_threads";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { EventLoop, PlannedCall } from "../../platform/os/event-loop.ts";
import { GATHERED_MS, RESTARTS, type ThreadLimits } from "./limits.ts";
import { NearVectors } from "./near-vectors.ts";
import type {
  VectorReport,
  VectorRequest,
  VectorRows,
  VectorSearch,
  VectorChanges,
} from "./vector-messages.ts";
import { DIMENSIONS_MAX } from "../../engine/vectors/memory-map.ts";

export interface VectorsThreadOptions {
  /** Whose vectors they are, in the plural: for the log, and as the name of the thread. */
  readonly owners: string;
  readonly logger: ServerLogger;
  readonly limits: ThreadLimits;
  readonly loop: EventLoop;
  /** Makes the thread; tests give other ones. */
  readonly startWorker?: (() => Worker) | undefined;
  /** All vectors are lost. */
  lost(): void;
  /** There is room again for vectors to be sent. */
  roomMade(): void;
}

export class VectorsThread {
  readonly #options: VectorsThreadOptions;
  readonly #searches = new Map<number, (numbers: Uint32Array | null) => void>();
  readonly #batch = new VectorBatch();
  readonly #near: NearVectors;
  /** Sent, and not taken yet. */
  #sentBytes = 0;
  #usedBytes = 0;
  #lastSearch = 0;
  #worker: Worker | null = null;
  #restart: PlannedCall | null = null;
  #startedAtMs = 0;
  /** Threads that were lost one after the other, none of which had lived for long. */
  #lossesInARow = 0;
  #lossCount = 0;
  /** Why the last one was lost. */
  #reason = "";
  #isClosed = false;
  #sentAtMs = -Infinity;
  /** Will send what there is by then. */
  #sending: PlannedCall | null = null;

  constructor(options: VectorsThreadOptions) {
    this.#options = options;
    this.#near = new NearVectors(options.limits.nearNumbersMax);
  }

  /** Whether more vectors may be put; if not, `roomMade` follows. */
  get hasRoom(): boolean {
    const waitingBytes = this.#sentBytes + this.#batch.bytes;
    if (this.#isClosed || this.#restart !== null) return false;
    return waitingBytes < this.#options.limits.sentBytesMax;
  }

  /** Threads that were lost since the start of the node. */
  get lossCount(): number {
    return this.#lossCount;
  }

  /** Why nobody is to wait for it: it is lost again and again, and not started for a while. Else null. */
  get refusal(): string | null {
    if (this.#restart === null || this.#lossesInARow <= RESTARTS.waitedForMax) return null;
    return (
      `the vector index thread exited ${this.#lossesInARow} times, most recently because of ` +
      `this: ${this.#reason}`
    );
  }

  /** What all vectors take; those of the thread, as it said last. */
  get usedBytes(): number {
    return this.#usedBytes + this.#near.usedBytes;
  }

  /** Goes out with `send` at the latest, as all changes do. */
  add(space: number, number: number, vector: Float32Array): void {
    if (this.#near.takes(space)) {
      const rows = this.#near.add(space, number, vector);
      if (rows !== null) this.#sendRows(rows);
      return;
    }
    if (!this.#batch.hasRoomFor(vector)) this.#sendNow();
    this.#batch.add(space, number, vector);
  }

  remove(space: number, number: number): void {
    if (this.#near.keeps(space)) return this.#near.remove(space, number);
    // Who is not there has none.
    if (this.#worker === null && this.#batch.isEmpty) return;
    this.#batch.remove(space, number);
  }

  /** In a moment, when something was sent just now: each message costs both threads more than to take a vector. Searches wait for none. */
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

  /** All vectors of a space are gone. */
  drop(space: number): void {
    if (this.#near.keeps(space)) return this.#near.drop(space);
    this.#near.takeBack(space);
    this.#sendNow();
    if (this.#worker !== null) this.#post({ kind: "drop", space });
  }

  #sendRows(rows: VectorRows): void {
    this.#sentBytes += rows.words.byteLength;
    this.#post({ kind: "rows", rows });
  }

  clear(): void {
    this.#batch.clear();
    this.#near.clear();
    if (this.#worker !== null) this.#post({ kind: "clear" });
  }

  /** Numbers of vectors; when they are compared, best first. Null: the thread was lost meanwhile. */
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
    const { owners, loop, startWorker = () => startVectorsWorker(owners) } = this.#options;
    const worker = startWorker();
    this.#startedAtMs = loop.nowMs();
    // An idle thread does not hold the process.
    worker.unref();
    worker.on("message", (report: VectorReport) => this.#onReport(worker, report));
    worker.on("error", (error) => this.#onLost(worker, error.message));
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

  /** An error is followed by an exit; the first of them counts. */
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

  /** Returns how long to wait. Who keeps being lost is told of no more. */
  #countLoss(): number {
    const { logger, limits, loop, owners } = this.#options;
    if (loop.nowMs() - this.#startedAtMs >= RESTARTS.soundMs) this.#lossesInARow = 0;
    const wantedMs = limits.restartDelayMs * RESTARTS.growth ** this.#lossesInARow;
    const delayMs = Math.min(wantedMs, limits.restartDelayMsMax);
    this.#lossCount++;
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
    const searches = [...this.#searches.values()];
    this.#searches.clear();
    for (const found of searches) found(null);
  }
}

function startVectorsWorker(owners: string): Worker {
  // The same file kind as this one: source when run from source, build when run from the build.
  const file = import.meta.url.endsWith(".ts") ? "./vectors-worker.ts" : "./vectors-worker.js";
  return new Worker(new URL(file, import.meta.url), {
    execArgv: [],
    // Passwords can be given by the environment; this thread has no use for it.
    env: {},
    name: `ferrite-${owners}`,
  });
}

/** Room for some vectors, and for one of the longest. */
const FLOATS = 16 * DIMENSIONS_MAX;
const WORD_BYTES = 4;

/** Changes of vectors, packed for their thread. */
class VectorBatch {
  #words: number[] = [];
  readonly #floats = new Float32Array(FLOATS);
  #floatCount = 0;

  get isEmpty(): boolean {
    return this.#words.length === 0;
  }

  /** What they take on their way. */
  get bytes(): number {
    if (this.isEmpty) return 0;
    return (this.#words.length + this.#floatCount) * WORD_BYTES;
  }

  hasRoomFor(vector: Float32Array): boolean {
    return this.#floatCount + vector.length <= FLOATS;
  }

  /** There is room for it. */
  add(space: number, number: number, vector: Float32Array): void {
    this.#words.push(space, number, vector.length);
    this.#floats.set(vector, this.#floatCount);
    this.#floatCount += vector.length;
  }

  remove(space: number, number: number): void {
    this.#words.push(space, number, 0);
  }

  /** All of them; then there is none. To be posted before another is added. */
  take(): VectorChanges {
    const floats = this.#floats.subarray(0, this.#floatCount);
    const changes = {
      words: Uint32Array.from(this.#words),
      // A message copies all the memory behind a view. Large copies of our own would only make V8 collect the whole heap more often.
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
