/**
 * Keeps `apply-progress.json` current, which tells the next start in which command the process died. A worker thread
 * samples the position and writes the file; for an ordinary command, the main thread only stores two numbers in shared
 * memory.
 */
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import type { Worker } from "node:worker_threads";
import type { LogPosition } from "@ferrite/raft";
import type { Logger } from "pino";
import type { BusyThread, BusyWatchData } from "../../../cluster/failure-detector/busy-notifier.ts";
import {
  afterRestart,
  type ApplyProgress,
} from "../../../cluster/replica/safe-mode/apply-progress.ts";
import {
  comparePositions,
  type CommandPosition,
} from "../../../cluster/replica/safe-mode/command-position.ts";
import type { CommandObserver } from "../../../engine/state-machine/apply-listener.ts";
import { SMALL_THREAD_LIMITS } from "../../../platform/os/thread-memory.ts";
import * as shared from "./shared-progress.ts";
import { loadProgress, progressFile, type StateDirectory } from "./state-files.ts";
import { startWorker } from "../../../platform/os/worker-thread.ts";

/** The longest wait for the worker. After a timeout there is no further wait until the worker has caught up. */
const WRITE_WAIT_MS_MAX = 50;
/** The total time that a process may spend on recording commands one by one. */
const TRACING_MS_MAX = 1000;
/** A stalled disk delays the shutdown by no more than this. */
const CLOSE_WAIT_MS_MAX = 1000;

export class ProgressRecorder implements CommandObserver, BusyThread {
  readonly atStart: ApplyProgress;
  /** Resolves when commands are being recorded. */
  readonly started: Promise<unknown>;
  readonly #worker: Worker;
  readonly #exited: Promise<unknown>;
  readonly #entry = new Float64Array(new SharedArrayBuffer(8 * (shared.TERM + 1)));
  readonly #cells = new Int32Array(new SharedArrayBuffer(4 * (shared.CLOSING + 1)));
  /**
   * The time left for tracing, which writes each new command to the file before it runs. Sampling misses a command that
   * kills the process at once, so tracing is on if the previous process made no progress or a command is already
   * suspected.
   */
  #tracingMsLeft: number;

  constructor(directory: StateDirectory, logger: Pick<Logger, "warn">) {
    const stored = loadProgress(directory, logger);
    this.atStart = afterRestart(stored);
    this.#tracingMsLeft = stored.hasAdvanced && this.atStart.suspect === null ? 0 : TRACING_MS_MAX;
    const workerData: shared.SharedProgress = {
      ...progressFile(directory),
      entry: this.#entry,
      cells: this.#cells,
      progress: this.atStart,
    };
    const worker = startWorker(import.meta.url, "./progress-worker", {
      workerData,
      name: "ferrite-progress",
      resourceLimits: SMALL_THREAD_LIMITS,
    });
    const report = (err: Error | null): void => {
      if (err === null) return;
      logger.warn(
        { err },
        "cannot record the progress of apply, so a crash loop may go undetected",
      );
    };
    worker.on("message", report).on("error", report);
    this.#worker = worker;
    this.#exited = new Promise((resolve) => worker.once("exit", resolve));
    this.started = once(worker, "message");
  }

  /**
   * Has the worker also send busy notices, which tell peers that the main thread is busy rather than dead. A separate
   * thread would take about 7 MiB.
   */
  watchTurns(data: BusyWatchData): void {
    this.#worker.postMessage(data, [data.port]);
  }

  commandStarts({ index, term }: LogPosition, command: number): void {
    const cells = this.#cells;
    if (command === 1) {
      // Clear the step (see `STEP`) first, so that the worker never combines the new index with the previous entry's
      // step.
      Atomics.store(cells, shared.STEP, 0);
      this.#entry[shared.TERM] = term;
      this.#entry[shared.INDEX] = index;
      Atomics.store(cells, shared.STEP, 1);
    } else {
      cells[shared.STEP] = 2 * command - 1;
    }
    if (cells[shared.PAUSED] === 1) {
      Atomics.store(cells, shared.PAUSED, 0);
      this.#worker.postMessage(null, []);
    }
    if (this.#tracingMsLeft > 0 && !this.hasFinished({ index, command })) this.#writeNow();
  }

  commandFinished(command: number): void {
    this.#cells[shared.STEP] = 2 * command;
    // The client is about to get its reply, so the file must stop saying that the command is unfinished.
    if (this.#cells[shared.MARKED] === 1) this.#writeNow();
  }

  /** The running command fails through no fault of its own, so it must not count towards safe mode. */
  commandInterrupted(): void {
    this.#cells[shared.STEP] &= ~1;
    if (this.#cells[shared.MARKED] === 1) this.#writeNow();
  }

  hasFinished(place: CommandPosition): boolean {
    const current = { index: this.#entry[shared.INDEX], command: this.#cells[shared.STEP] >> 1 };
    return (
      comparePositions(place, current) <= 0 || comparePositions(place, this.atStart.finished) <= 0
    );
  }

  /** A command that has thrown a fatal error stays recorded as running. */
  async close(): Promise<void> {
    Atomics.store(this.#cells, shared.CLOSING, 1);
    this.#request();
    await Promise.race([this.#exited, pause(CLOSE_WAIT_MS_MAX, null, { ref: false })]);
  }

  #writeNow(): void {
    const written = Atomics.load(this.#cells, shared.WRITTEN);
    if (written !== this.#cells[shared.REQUESTED]) return;
    const startMs = performance.now();
    this.#request();
    let waitedMs = 0;
    // A late notification for the previous request may end a wait early.
    do {
      Atomics.wait(this.#cells, shared.WRITTEN, written, WRITE_WAIT_MS_MAX - waitedMs);
      waitedMs = performance.now() - startMs;
    } while (Atomics.load(this.#cells, shared.WRITTEN) === written && waitedMs < WRITE_WAIT_MS_MAX);
    this.#tracingMsLeft -= waitedMs;
  }

  #request(): void {
    Atomics.add(this.#cells, shared.REQUESTED, 1);
    this.#worker.postMessage(null, []);
  }
}
