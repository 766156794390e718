/**
 * A simulated node's log writer: the real segmented log on the virtual disk, with events in place of the worker thread.
 * Writes that arrive during a sync are batched and become durable together, in order. On a full disk they wait and are
 * retried.
 */
import { crc32 } from "node:zlib";
import type { Entry } from "@ferrite/raft";
import {
  shortageOf,
  StorageError,
  type AtRestKeys,
  type KeyedLogWriter,
  type LogWrite,
  type LogWriterEvents,
  type SegmentedLog,
  type Vote,
} from "@ferrite/storage";
import { Violation } from "../invariants/observer.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { VirtualDisk } from "./virtual-disk.ts";

export interface DiskSpeed {
  /** Duration of one write, including its sync. */
  readonly syncMs: { readonly low: number; readonly high: number };
  /** Duration of one step of writing or reading a snapshot. */
  stepMs: number;
}

export interface LogObserver {
  /** The node has submitted entries, which replace the log from their first index on. */
  logWritten(entries: readonly Entry[]): void;
  logReset(index: number): void;
}

/** The planted defects that affect the log writer. */
export interface LogCanary {
  readonly ackBeforeSync: boolean;
  readonly loseVote: boolean;
}

interface Task {
  /** Passes the task to the log when its group starts. */
  readonly take: () => void;
  /** Makes the task durable. If null, the log's `sync` does. */
  readonly finish: (() => void) | null;
  readonly done: () => void;
}

/** The same retry interval as in production. */
const SPACE_RETRY_MS = 200;
/** A longer write rechecks the disk's speed at this interval. */
const SLICE_MS = 100;

export class VirtualLogWriter implements KeyedLogWriter {
  readonly #log: SegmentedLog;
  readonly #disk: VirtualDisk;
  readonly #scheduler: Pick<Scheduler, "after">;
  readonly #prng: Prng;
  readonly #speed: DiskSpeed;
  readonly #observer: LogObserver;
  readonly #canary: LogCanary;
  readonly #events: LogWriterEvents;
  #queue: Task[] = [];
  #busy = false;
  #closing = false;
  #dead = false;
  #full = false;
  #compactIndex = 0;
  #retryPlanned = false;
  /** Callbacks of pending segment rolls. */
  #rolls: (() => void)[] = [];

  constructor(options: {
    readonly log: SegmentedLog;
    readonly disk: VirtualDisk;
    readonly scheduler: Pick<Scheduler, "after">;
    readonly prng: Prng;
    readonly speed: DiskSpeed;
    readonly observer: LogObserver;
    readonly canary: LogCanary;
    readonly events: LogWriterEvents;
  }) {
    this.#log = options.log;
    this.#disk = options.disk;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#speed = options.speed;
    this.#observer = options.observer;
    this.#canary = options.canary;
    this.#events = options.events;
  }

  submit(write: LogWrite, onDurable: () => void): void {
    this.#observer.logWritten(write.entries);
    const hardState =
      this.#canary.loseVote && write.hardState !== null
        ? { ...write.hardState, vote: null }
        : write.hardState;
    const take = (): void => this.#log.append({ hardState, entries: write.entries });
    if (this.#canary.ackBeforeSync) {
      this.#enqueue({ take, finish: null, done: () => {} });
      this.#scheduler.after(0, () => {
        if (!this.#dead) onDurable();
      });
      return;
    }
    const sum = checksumOf(write.entries);
    const done = (): void => {
      if (checksumOf(write.entries) !== sum) {
        throw new Violation("buffer reuse", "an entry changed before it was durable");
      }
      onDurable();
    };
    this.#enqueue({ take, finish: null, done });
  }

  keepVote({ term, vote }: Vote, onKept: () => void): void {
    const { slowness } = this.#disk;
    this.#scheduler.after(Math.min(this.#speed.syncMs.high * slowness, SLICE_MS), () => {
      if (this.#dead) return;
      if (slowness === Infinity) {
        this.keepVote({ term, vote }, onKept);
        return;
      }
      let isKept = false;
      const kept = this.#canary.loseVote ? { term, vote: null } : { term, vote };
      const hadSpace = this.#tryWithSpace(() => {
        isKept = this.#log.keepVote(kept);
      });
      if (isKept && !this.#dead) onKept();
      else if (!hadSpace && !this.#dead) {
        this.#scheduler.after(SPACE_RETRY_MS, () => this.keepVote({ term, vote }, onKept));
      }
    });
  }

  compact(index: number): void {
    this.#compactIndex = Math.max(this.#compactIndex, index);
    if (!this.#closing) this.#enqueue({ take: () => {}, finish: null, done: () => {} });
  }

  reset(position: { readonly index: number; readonly term: number }, onDurable: () => void): void {
    this.#observer.logReset(position.index);
    this.#enqueue({ take: () => {}, finish: () => this.#log.reset(position), done: onDurable });
  }

  useKeys(keys: AtRestKeys): void {
    this.#enqueue({ take: () => this.#log.useKeys(keys), finish: null, done: () => {} });
  }

  roll(onRolled: () => void): void {
    const take = (): void => {
      this.#log.roll();
      this.#rolls.push(onRolled);
    };
    this.#enqueue({ take, finish: null, done: () => {} });
  }

  close(onClosed: () => void): void {
    this.#enqueue({ take: () => {}, finish: null, done: onClosed });
    this.#closing = true;
  }

  /** The process exits. Pending work is dropped, and completed writes stay in the page cache. */
  end(): void {
    this.#dead = true;
    this.#queue = [];
  }

  /**
   * Power fails. A write in progress has reached the cache but is not synced, so the disk decides which sectors
   * survive.
   */
  kill(): void {
    if (this.#busy && !this.#dead) {
      this.#disk.failNextSync = true;
      try {
        this.#log.sync();
      } catch {
        // Expected: the failed sync stands for the power failure.
      }
    }
    this.end();
  }

  #enqueue(task: Task): void {
    if (this.#closing) throw new StorageError("closed", "The log was used after close");
    this.#queue.push(task);
    if (!this.#busy) this.#begin();
  }

  /** Starts a group commit of the queued tasks, up to the first that is not a plain write. */
  #begin(): void {
    const barrier = this.#queue.findIndex((task) => task.finish !== null);
    const count = barrier < 0 ? this.#queue.length : Math.max(1, barrier);
    const group = this.#queue.splice(0, count);
    if (group.length === 0 || this.#dead) return;
    this.#busy = true;
    const { low, high } = this.#speed.syncMs;
    const workMs = low + this.#prng.next() * (high - low);
    this.#tryWithSpace(() => {
      for (const task of group) task.take();
    });
    this.#workOff(group, workMs);
  }

  /** Progresses at the disk's current speed, because a slow or hung disk may recover during a write. */
  #workOff(group: readonly Task[], workMs: number): void {
    const { slowness } = this.#disk;
    const takesMs = workMs * slowness;
    if (takesMs <= SLICE_MS) this.#scheduler.after(takesMs, () => this.#finish(group));
    else
      this.#scheduler.after(SLICE_MS, () => {
        if (!this.#dead) this.#workOff(group, Math.max(0, workMs - SLICE_MS / slowness));
      });
  }

  #finish(group: readonly Task[]): void {
    if (this.#dead) return;
    const durable = this.#tryWithSpace(() => {
      this.#log.compact(this.#compactIndex);
      const [first] = group;
      if (first.finish === null) this.#log.sync();
      else first.finish();
    });
    if (this.#dead) return;
    if (!durable) {
      this.#noteSpace(true);
      this.#scheduler.after(SPACE_RETRY_MS, () => this.#finish(group));
      return;
    }
    this.#prepare();
    this.#busy = false;
    for (const task of group) {
      if (!this.#dead) task.done();
    }
    if (!this.#dead && !this.#busy) this.#begin();
  }

  /** Preallocates the next segment, and retries while the disk is full. */
  #prepare(): void {
    const isPreallocated = this.#tryWithSpace(() => {
      while (this.#log.prepare()) continue;
    });
    if (this.#dead) return;
    this.#noteSpace(!isPreallocated);
    if (!this.#log.isRolling) {
      for (const onRolled of this.#rolls.splice(0)) this.#scheduler.after(0, onRolled);
    }
    if (isPreallocated || this.#retryPlanned) return;
    this.#retryPlanned = true;
    this.#scheduler.after(SPACE_RETRY_MS, () => {
      this.#retryPlanned = false;
      if (!this.#dead && !this.#busy) this.#prepare();
    });
  }

  #noteSpace(full: boolean): void {
    if (full === this.#full) return;
    this.#full = full;
    this.#events.onSpace(full ? "room" : null);
  }

  /** Returns false if `run` fails. A full disk can be retried, and any other error fails the log. */
  #tryWithSpace(run: () => void): boolean {
    try {
      run();
      return true;
    } catch (error) {
      if (shortageOf(error) !== null) return false;
      this.#dead = true;
      this.#events.onFailure(error as Error);
      return false;
    }
  }
}

function checksumOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => (data.length === 0 ? sum : crc32(data, sum)), 0);
}
