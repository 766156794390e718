/**
 * Hashes passwords in a dedicated thread behind bounded queues, so that a flood of wrong passwords blocks neither the event loop
 * nor libuv's thread pool, which other file system calls need.
 *
 * The thread drops to the lowest priority only while passwords are being guessed, because at that priority a login takes half a minute
 * on a machine without an idle core. A thread cannot raise its priority again, so it is replaced afterwards.
 *
 *   change      ACL SETUSER with a password, for an authenticated client    first
 *   local       logins from this machine                                    \ alternating
 *   remote      all other logins, round-robin by address                    /
 *   background  rehashes of passwords that are weaker than the policy       when the other lanes are empty
 */
import type { Worker } from "node:worker_threads";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { SMALL_THREAD_LIMITS } from "../../../platform/os/thread-memory.ts";
import { FairQueue } from "./fair-queue.ts";
import type { HashingAnswer, HashingJob } from "./hashing-job.ts";
import type { HashingReport, HashingRequest } from "./hashing-worker.ts";
import { startWorker } from "../../../platform/os/worker-thread.ts";

export type HashingLane = "change" | "local" | "remote" | "background";

export interface HashingOrder {
  readonly lane: HashingLane;
  /** The key for fair queuing (see `addressGroup`). */
  readonly address: string;
  /** Called before the job runs. If it returns true, another job has made this one unnecessary and it is skipped. */
  readonly isAnswered?: () => boolean;
}

/** answered: see `isAnswered`. busy: the lane is full. failed: the thread crashed, or the service is closed. */
export type HashingOutcome =
  | HashingAnswer
  | { readonly kind: "answered" }
  | { readonly kind: "busy" }
  | { readonly kind: "failed" };

export interface HashingOptions {
  readonly logger: ServerLogger;
  /** Jobs that may wait in one lane; default 256. */
  readonly queueMax?: number;
  /** The delay before a crashed thread restarts. It doubles up to `restartDelayMsMax`. The defaults are 100 and 10,000. */
  readonly restartDelayMs?: number;
  readonly restartDelayMsMax?: number;
  /** Lets tests substitute the worker. */
  readonly startWorker?: () => Worker;
  /** A monotonic clock. */
  readonly nowMs?: () => number;
}

interface Pending {
  readonly job: HashingJob;
  readonly isAnswered: () => boolean;
  readonly settle: (outcome: HashingOutcome) => void;
}

const QUEUE_MAX_DEFAULT = 256;
const RESTART_DELAY_MS_DEFAULT = 100;
const RESTART_DELAY_MS_MAX_DEFAULT = 10_000;
/** The thread holds a second job, so that it can continue even while the event loop is busy. */
const JOBS_AT_ONCE_MAX = 2;
/** This many wrong passwords, with no pause of `CALM_MS` between them, count as a guessing attack. */
export const GUESSES_MIN = 3;
export const CALM_MS = 10_000;
/** The thread takes about 7 MiB, so it exits after this long without a job. The next job starts another. */
export const THREAD_IDLE_MS = 60_000;

export type Hashing = Pick<HashingService, "run">;

export class HashingService {
  readonly #options: HashingOptions;
  readonly #lanes: Readonly<Record<HashingLane, FairQueue<Pending>>>;
  readonly #inWorker = new Map<number, Pending>();
  #worker: Worker | null = null;
  #restart: NodeJS.Timeout | null = null;
  #idle: NodeJS.Timeout | null = null;
  #restartDelayMs: number;
  #nextId = 1;
  #localIsNext = true;
  #isClosed = false;
  /** The number of restarts after a crash. */
  restarts = 0;
  /** Counted since the last pause of `CALM_MS`. */
  #wrongPasswords = 0;
  #lastWrongAtMs = 0;
  #hasLowPriority = false;
  #hasWarned = false;

  constructor(options: HashingOptions) {
    this.#options = options;
    const sizeMax = options.queueMax ?? QUEUE_MAX_DEFAULT;
    this.#lanes = {
      change: new FairQueue(sizeMax),
      local: new FairQueue(sizeMax),
      remote: new FairQueue(sizeMax),
      background: new FairQueue(sizeMax),
    };
    this.#restartDelayMs = options.restartDelayMs ?? RESTART_DELAY_MS_DEFAULT;
  }

  /** Starts the thread ahead of time. Otherwise the first job starts it. */
  start(): void {
    if (this.#isClosed || this.#worker !== null || this.#restart !== null) return;
    const worker = (this.#options.startWorker ?? startHashingWorker)();
    this.#worker = worker;
    this.#hasLowPriority = false;
    worker.unref();
    worker.on("message", (report: HashingReport) => this.#onReport(worker, report));
    worker.on("error", (error: Error) => this.#onLost(worker, error.message));
    worker.on("exit", () => this.#onLost(worker, "it exited unexpectedly"));
  }

  /** Takes ownership of the digest and zeroes it whatever the outcome. The promise never rejects. */
  run(job: HashingJob, order: HashingOrder): Promise<HashingOutcome> {
    // Shared memory prevents `postMessage` from making a copy of the digest that could not be zeroed.
    const own = { ...job, digest: new Uint8Array(new SharedArrayBuffer(job.digest.length)) };
    own.digest.set(job.digest);
    job.digest.fill(0);
    return new Promise((resolve) => {
      const pending: Pending = {
        job: own,
        isAnswered: order.isAnswered ?? (() => false),
        settle: (outcome) => {
          own.digest.fill(0);
          resolve(outcome);
        },
      };
      if (this.#isClosed) {
        pending.settle({ kind: "failed" });
        return;
      }
      this.#forgetGuessesWhenCalm();
      this.#lanes[order.lane].push(order.address, pending)?.settle({ kind: "busy" });
      this.start();
      this.#feed();
    });
  }

  /** The number of queued and running jobs. */
  get waiting(): number {
    const lanes = Object.values(this.#lanes);
    return lanes.reduce((sum, lane) => sum + lane.size, this.#inWorker.size);
  }

  /** Terminates the thread. Pending jobs resolve as "failed". */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#restart !== null) clearTimeout(this.#restart);
    this.#restart = null;
    if (this.#idle !== null) clearTimeout(this.#idle);
    const worker = this.#worker;
    this.#worker = null;
    this.#failAll();
    await worker?.terminate();
  }

  #forgetGuessesWhenCalm(): void {
    if (this.waiting > 0 || this.#nowMs() - this.#lastWrongAtMs < CALM_MS) return;
    this.#wrongPasswords = 0;
    if (this.#hasLowPriority) this.#stopIdleThread();
  }

  #stopIdleThread(): void {
    if (this.waiting > 0) return;
    const worker = this.#worker;
    this.#worker = null;
    void worker?.terminate();
  }

  #nowMs(): number {
    return this.#options.nowMs?.() ?? performance.now();
  }

  #feed(): void {
    const worker = this.#worker;
    if (worker === null) return;
    while (this.#inWorker.size < JOBS_AT_ONCE_MAX) {
      const pending = this.#next();
      if (pending === undefined) break;
      if (pending.isAnswered()) {
        pending.settle({ kind: "answered" });
        continue;
      }
      const id = this.#nextId++;
      this.#inWorker.set(id, pending);
      const lowersPriority = this.#wrongPasswords >= GUESSES_MIN && !this.#hasLowPriority;
      this.#hasLowPriority ||= lowersPriority;
      const request: HashingRequest = { id, job: pending.job, lowersPriority };
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread has no origin
      worker.postMessage(request);
    }
    // A pending job keeps the process alive, but an idle thread does not.
    if (this.#inWorker.size > 0) worker.ref();
    else worker.unref();
    if (this.#idle !== null) clearTimeout(this.#idle);
    this.#idle = setTimeout(() => this.#stopIdleThread(), THREAD_IDLE_MS).unref();
  }

  #next(): Pending | undefined {
    const { change, local, remote, background } = this.#lanes;
    if (change.size > 0) return change.shift();
    const [first, second] = this.#localIsNext ? [local, remote] : [remote, local];
    this.#localIsNext = !this.#localIsNext;
    return first.shift() ?? second.shift() ?? background.shift();
  }

  #onReport(worker: Worker, report: HashingReport): void {
    if (worker !== this.#worker) return;
    if (report.kind === "priorityKept") {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      this.#options.logger.warn(
        { reason: report.reason },
        "passwords are hashed at normal priority: floods of logins can slow down other clients",
      );
      return;
    }
    if (report.answer.kind === "verified" && report.answer.index === -1) {
      this.#wrongPasswords++;
      this.#lastWrongAtMs = this.#nowMs();
    }
    this.#restartDelayMs = this.#options.restartDelayMs ?? RESTART_DELAY_MS_DEFAULT;
    const pending = this.#inWorker.get(report.id);
    this.#inWorker.delete(report.id);
    pending?.settle(report.answer);
    this.#feed();
  }

  /** A crash emits both "error" and "exit". Only the first event is handled. */
  #onLost(worker: Worker, reason: string): void {
    if (worker !== this.#worker) return;
    this.#worker = null;
    const delayMs = this.#restartDelayMs;
    const delayMsMax = this.#options.restartDelayMsMax ?? RESTART_DELAY_MS_MAX_DEFAULT;
    this.#restartDelayMs = Math.min(delayMs * 2, delayMsMax);
    this.restarts++;
    this.#options.logger.error(
      { reason, delayMs, jobs: this.waiting },
      "the password hashing thread exited; restarting it",
    );
    this.#restart = setTimeout(() => {
      this.#restart = null;
      this.start();
      this.#feed();
    }, delayMs);
    this.#failAll();
  }

  #failAll(): void {
    const inWorker = [...this.#inWorker.values()];
    this.#inWorker.clear();
    const queued = Object.values(this.#lanes).flatMap((lane) => lane.drain());
    for (const pending of [...inWorker, ...queued]) pending.settle({ kind: "failed" });
  }
}

function startHashingWorker(): Worker {
  return startWorker(import.meta.url, "./hashing-worker", {
    name: "ferrite-hashing",
    resourceLimits: SMALL_THREAD_LIMITS,
  });
}
