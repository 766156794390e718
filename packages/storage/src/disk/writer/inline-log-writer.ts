/**
 * The simulator's `LogWriter`. It runs on the caller's thread, and `schedule` controls every step. Group commit,
 * ordering and the handling of a shortage (of disk space or file descriptors) match the production writer, and one
 * conformance suite tests both.
 */
import type { LogPosition, Index } from "@ferrite/raft";
import { checkAtRestKeys, type AtRestKeys } from "../encryption/file-envelope.ts";
import { StorageError, shortageOf, type Shortage } from "../errors.ts";
import { spaceRetryMs } from "./log-worker-loop.ts";
import type { KeyedLogWriter, LogWrite, LogWriterEvents, Vote } from "../ports.ts";
import type { SegmentedLog } from "../log/segmented-log.ts";

/** Runs `task` after `delayMs`, and never synchronously, even if the delay is 0. */
export type Schedule = (task: () => void, delayMs: number) => void;

/** A reset or close waits until everything before it is durable. Other requests only `change` the log's buffered state. */
type Request =
  | { readonly kind: "change"; readonly change: () => void }
  | { readonly kind: "reset"; readonly position: LogPosition; readonly onDone: () => void }
  | { readonly kind: "close"; readonly onDone: () => void };

export class InlineLogWriter implements KeyedLogWriter {
  readonly #log: SegmentedLog;
  readonly #events: LogWriterEvents;
  readonly #schedule: Schedule;
  readonly #requests: Request[] = [];
  /** The callbacks of writes that are buffered in the log but not yet durable. */
  #taken: (() => void)[] = [];
  /** The callbacks of completed requests that have not been called yet. */
  #done: (() => void)[] = [];
  /** The callbacks of pending rolls (requests to start a new segment). */
  #rolls: (() => void)[] = [];
  #compactIndex = 0;
  /** Whether an immediate run is scheduled, and (below) whether a retry after a shortage is. */
  #runScheduled = false;
  #retryScheduled = false;
  #shortage: Shortage | null = null;
  #state: "open" | "closing" | "ended" = "open";

  /** Encryption and randomness are configured when `log` is opened. */
  constructor(log: SegmentedLog, events: LogWriterEvents, schedule: Schedule) {
    this.#log = log;
    this.#events = events;
    this.#schedule = schedule;
  }

  submit(write: LogWrite, onDurable: () => void): void {
    const change = (): void => {
      this.#log.append(write);
      this.#taken.push(onDurable);
    };
    this.#request({ kind: "change", change });
  }

  keepVote(vote: Vote, onKept: () => void): void {
    this.#schedule(() => {
      if (this.#state === "ended") {
        return;
      }
      try {
        if (this.#log.keepVote(vote)) {
          this.#schedule(onKept, 0);
        }
      } catch (error) {
        if (shortageOf(error) === null) {
          this.#fail(error);
        } else {
          this.#schedule(() => this.keepVote(vote, onKept), spaceRetryMs);
        }
      }
    }, 0);
  }

  compact(index: Index): void {
    this.#compactIndex = Math.max(this.#compactIndex, index);
    this.#wake();
  }

  reset(position: LogPosition, onDurable: () => void): void {
    this.#request({ kind: "reset", position, onDone: onDurable });
  }

  useKeys(keys: AtRestKeys): void {
    checkAtRestKeys(keys);
    this.#request({ kind: "change", change: () => this.#log.useKeys(keys) });
  }

  roll(onRolled: () => void): void {
    const change = (): void => {
      this.#log.roll();
      this.#rolls.push(onRolled);
    };
    this.#request({ kind: "change", change });
  }

  close(onClosed: () => void): void {
    if (this.#state === "ended") {
      onClosed();
      return;
    }
    this.#request({ kind: "close", onDone: onClosed });
    this.#state = "closing";
  }

  #request(request: Request): void {
    if (this.#state === "closing") {
      throw new StorageError("closed", "The log was used after close");
    }
    if (this.#state === "open") {
      this.#requests.push(request);
      this.#wake();
    }
  }

  #wake(): void {
    if (!this.#runScheduled && this.#state !== "ended") {
      this.#runScheduled = true;
      this.#schedule(() => {
        this.#runScheduled = false;
        this.#run();
      }, 0);
    }
  }

  #retryLater(): void {
    if (!this.#retryScheduled) {
      this.#retryScheduled = true;
      this.#schedule(() => {
        this.#retryScheduled = false;
        this.#run();
      }, spaceRetryMs);
    }
  }

  #run(): void {
    if (this.#state === "ended") {
      return;
    }
    let lacks: Shortage | null = null;
    try {
      this.#log.compact(this.#compactIndex);
      this.#carryOut();
      this.#prepare();
    } catch (error) {
      lacks = shortageOf(error);
      if (lacks === null) {
        this.#fail(error);
        return;
      }
    }
    this.#notifyDone();
    this.#noteShortage(lacks);
  }

  #prepare(): void {
    // `#carryOut` may have closed the log.
    if (this.#state === "ended") {
      return;
    }
    this.#log.prepare();
    if (this.#log.isRolling) {
      this.#wake();
    } else if (this.#rolls.length > 0) {
      this.#done.push(...this.#rolls);
      this.#rolls = [];
    }
  }

  /** Processes the queued requests. If a shortage interrupts it, the rest is retried later. */
  #carryOut(): void {
    for (;;) {
      for (let next = this.#requests[0]; next?.kind === "change"; next = this.#requests[0]) {
        next.change();
        this.#requests.shift();
      }
      this.#log.sync();
      this.#done.push(...this.#taken);
      this.#taken = [];
      const barrier = this.#requests[0];
      if (barrier === undefined || barrier.kind === "change") {
        return;
      }
      if (barrier.kind === "reset") {
        this.#log.reset(barrier.position);
        this.#done.push(barrier.onDone);
        this.#requests.shift();
      } else {
        this.#end(barrier.onDone);
        return;
      }
    }
  }

  #end(onClosed: () => void): void {
    this.#state = "ended";
    this.#requests.length = 0;
    this.#taken = [];
    this.#log.close();
    this.#done.push(onClosed);
  }

  /** Calls the callbacks in a separate step, so that a simulated crash can fall between the sync and the notification. */
  #notifyDone(): void {
    if (this.#done.length === 0) {
      return;
    }
    this.#schedule(() => {
      const done = this.#done;
      this.#done = [];
      for (const onDone of done) {
        onDone();
      }
    }, 0);
  }

  #noteShortage(lacks: Shortage | null): void {
    if (lacks !== this.#shortage) {
      this.#shortage = lacks;
      this.#events.onSpace(lacks);
    }
    const last = this.#requests.at(-1);
    if (lacks !== null && this.#state === "closing" && last?.kind === "close") {
      // Close despite the shortage. The pending writes were never acknowledged, so they can be dropped.
      this.#end(last.onDone);
      this.#notifyDone();
    } else if (lacks !== null) {
      this.#retryLater();
    }
  }

  #fail(error: unknown): void {
    this.#state = "ended";
    this.#notifyDone();
    this.#events.onFailure(error instanceof Error ? error : new Error(String(error)));
  }
}
