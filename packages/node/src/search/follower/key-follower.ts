/**
 * Keeps an index in step with the keyspace. It walks through all keys once and then listens for changes. A change only names its key:
 * the index reads the key later, outside apply, in slices of the event loop's time.
 */
import type { KeyEvent } from "../../engine/commands/key-event.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";
import type { ColdKeys } from "../../engine/commands/views/cold-keys.ts";
import { ColdBacklog } from "./cold-backlog.ts";
import type { Worker } from "node:worker_threads";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

/** The options that all indexes share. */
export interface IndexOptions<Limits> {
  readonly keyEvents: KeyEvents;
  readonly cold?: ColdKeys | undefined;
  readonly logger: ServerLogger;
  readonly limits?: Partial<Limits>;
  /** Tests replace the event loop and the worker. */
  readonly loop?: EventLoop;
  readonly startWorker?: () => Worker;
}

/** Receives key changes; see `KeyChangeListener`. */
export type KeyListener = Omit<KeyChangeListener, "listens">;

/** The source of key changes. Without listeners, it adds no cost to a write. */
export interface KeyEvents {
  listen(listener: KeyListener): void;
  leave(listener: KeyListener): void;
}

export interface FollowerPorts {
  readonly keyEvents: KeyEvents;
  readonly loop: EventLoop;
  readonly cold?: ColdKeys | undefined;
  /** Time per event loop tick for reading keys. */
  readonly sliceMs: number;
  /** With more changed keys than this, the index is rebuilt instead. */
  readonly waitingKeysMax: number;
  /** The name that `look` gets for the changed key `buffer[start, end)`. Null: the event does not affect the index. */
  nameOf(
    buffer: Uint8Array,
    start: number,
    end: number,
    event: string,
    database: number,
  ): string | null;
  /** Whether the index has keys of this database. */
  follows(database: number): boolean;
  /** Visits some of the index's keys and returns the next cursor, or 0 at the end. */
  walk(cursor: bigint, visit: (key: string) => void): bigint;
  /** Rejects `caughtUp` once the follower is closed. */
  closedError(): Error;
  /** Rereads a key that may have changed or been deleted. */
  look(key: string): void;
  /** Discards the index's contents, because any key may have changed. */
  forget(): void;
  /** Called at the end of each time slice. `hasMore` is true if another slice is scheduled. */
  paused(hasMore: boolean): void;
}

interface Waiter {
  /** The waiter resolves once this many keys have been taken from the queue. */
  readonly heard: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class KeyFollower implements KeyListener {
  /** Counts the changes that affect the index. */
  changeCount = 0;
  readonly #ports: FollowerPorts;
  readonly #waiting = new WaitingKeys();
  readonly #backlog: ColdBacklog;
  /** The number of keys that had been taken from the queue when the backlog was last empty. */
  #readCount = 0;
  #waiters: Waiter[] = [];
  /** The cursor of the keyspace walk; null if no walk is running. */
  #cursor: bigint | null = null;
  #hasBegun = false;
  #isPlanned = false;
  #isClosed = false;

  constructor(ports: FollowerPorts) {
    this.#ports = ports;
    this.#backlog = new ColdBacklog(ports.cold, ports.loop, () => this.#plan());
  }

  get isBehind(): boolean {
    return this.#cursor !== null || this.waitingCount > 0;
  }

  /** The first walk has not finished. */
  get isWalking(): boolean {
    return this.#cursor !== null || !this.#hasBegun;
  }

  get waitingCount(): number {
    return this.#waiting.count + this.#backlog.keys.size;
  }

  /** Starts listening and begins the first walk. Later calls do nothing. */
  begin(): void {
    if (this.#hasBegun || this.#isClosed) return;
    this.#hasBegun = true;
    this.#ports.keyEvents.listen(this);
    this.walk();
  }

  /** Restarts the walk through all keys. */
  walk(): void {
    this.#cursor = 0n;
    this.#plan();
  }

  /** Reads changed keys for at most one time slice. */
  look(): void {
    this.begin();
    if (this.#waiting.count > 0) this.#work();
  }

  /** Catches up synchronously, except for cold values unless it `mayBlock` on the disk. `beforeEach` may throw to abort. */
  drain(beforeEach: () => void, mayBlock = true): void {
    const { keys } = this.#backlog;
    while (this.isBehind) {
      beforeEach();
      const [cold] = mayBlock ? keys : [];
      if (cold === undefined) {
        if (!this.#step() && !(mayBlock && keys.size > 0)) return;
        continue;
      }
      this.#ports.look(cold);
      keys.delete(cold);
      if (keys.size === 0) this.#backlog.clear();
    }
  }

  /** Resolves once every key that has changed so far has been read. */
  caughtUp(): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#ports.closedError());
    this.look();
    const { heard } = this.#waiting;
    if (this.#hasTaken(heard)) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ heard, resolve, reject }));
  }

  close(): void {
    this.#isClosed = true;
    this.#ports.keyEvents.leave(this);
    this.#waiting.clear();
    this.#backlog.clear();
    this.#cursor = null;
    for (const { reject } of this.#waiters.splice(0)) reject(this.#ports.closedError());
  }

  // ---- changes --------------------------------------------------------------------------------------------------

  keyChanged(): void {
    // `keyEvent` reports the same change, together with the event name.
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    _kind: KeyEvent,
    event: string,
    database: number,
  ): void {
    const name = this.#ports.nameOf(buffer, start, end, event, database);
    if (name === null) return;
    if (this.#waiting.count === this.#ports.waitingKeysMax) this.stateReplaced();
    this.changeCount++;
    this.#waiting.add(name);
    this.#plan();
  }

  allChanged(database: number | null): void {
    if (database === null || this.#ports.follows(database)) this.stateReplaced();
  }

  stateReplaced(): void {
    this.changeCount++;
    this.#forget();
    this.walk();
  }

  #forget(): void {
    this.#waiting.clear();
    this.#backlog.clear();
    this.#ports.forget();
  }

  // ---- slices ---------------------------------------------------------------------------------------------------

  #plan(): void {
    if (this.#isPlanned || this.#isClosed) return;
    this.#isPlanned = true;
    this.#ports.loop.soon(() => {
      this.#isPlanned = false;
      if (!this.#isClosed) this.#work();
    });
  }

  #work(): void {
    const { sliceMs, loop } = this.#ports;
    const endsAtMs = loop.nowMs() + sliceMs;
    // Always takes one step, because a process pause may use up the whole slice.
    let hasMore = this.#step();
    while (hasMore && loop.nowMs() < endsAtMs) hasMore = this.#step();
    this.#ports.paused(hasMore);
    this.#resolveWaiters();
    if (hasMore) this.#plan();
  }

  /** Returns false if there was nothing to do, or only values that are being loaded. */
  #step(): boolean {
    const backlog = this.#backlog;
    if (backlog.keys.size === 0) this.#readCount = this.#cursor === null ? this.#waiting.taken : -1;
    const hasOthers = this.#cursor !== null || this.#waiting.count > 0;
    if (backlog.isFull || !hasOthers) {
      const loaded = backlog.takeLoaded();
      if (loaded !== null) this.#ports.look(loaded);
      return loaded !== null || (hasOthers && !backlog.isFull);
    }
    const key = this.#waiting.take();
    if (key !== null) this.#read(key);
    else this.#cursor = this.#ports.walk(this.#cursor!, (found) => this.#read(found)) || null;
    return true;
  }

  #read(key: string): void {
    if (!this.#backlog.add(key)) this.#ports.look(key);
  }

  #hasTaken(heard: number): boolean {
    const readCount = this.#backlog.keys.size === 0 ? this.#waiting.taken : this.#readCount;
    return this.#cursor === null && readCount >= heard;
  }

  #resolveWaiters(): void {
    if (this.#waiters.length === 0) return;
    const waiters = this.#waiters;
    this.#waiters = waiters.filter(({ heard }) => !this.#hasTaken(heard));
    for (const { heard, resolve } of waiters) if (this.#hasTaken(heard)) resolve();
  }
}

/** A FIFO queue of changed keys, without duplicates. */
class WaitingKeys {
  #keys = new Set<string>();
  /**
   * The iterator is kept because a new one would have to skip all deleted entries. It must never reach its end, because
   * a finished iterator does not see later additions.
   */
  #next: Iterator<string> = this.#keys.values();
  /** The number of keys ever added. */
  heard = 0;

  get count(): number {
    return this.#keys.size;
  }

  /** The number of keys ever removed. */
  get taken(): number {
    return this.heard - this.#keys.size;
  }

  add(key: string): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.heard++;
  }

  take(): string | null {
    if (this.#keys.size === 0) return null;
    const key = this.#next.next().value as string;
    if (this.#keys.size === 1) this.clear();
    else this.#keys.delete(key);
    return key;
  }

  /** Allocates a new Set instead of clearing the old one; see `engine/state-machine/releasing-map.ts`. */
  clear(): void {
    this.#keys = new Set();
    this.#next = this.#keys.values();
  }
}
