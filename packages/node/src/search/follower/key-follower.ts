/**
 * Keeps an index in step with the keyspace. It walks through all keys once and then listens for changes. A change only names its key:
 * the index reads the key later, outside apply, in slices of the event loop's time.
 */
import type { KeyEvent } from "../../engine/commands/key-event.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { KeyHearer } from "../../engine/state-machine/key-changes.ts";

/** What is heard of keys; see KeyHearer. */
export type KeyListener = Omit<KeyHearer, "listens">;

/** Tells of keys that change. While nobody listens, a write costs nothing more. */
export interface KeyEvents {
  listen(listener: KeyListener): void;
  leave(listener: KeyListener): void;
}

export interface FollowerPorts {
  readonly news: KeyEvents;
  readonly loop: EventLoop;
  /** The time that one turn of the event loop gives to reading keys. */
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
  /** The key may have another value, or none. */
  look(key: string): void;
  /** All keys are gone, or are others. */
  forget(): void;
  /** No more keys are looked at for now. `hasMore`: but soon. */
  paused(hasMore: boolean): void;
}

interface Waiter {
  /** So many keys are to be taken before. */
  readonly heard: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class KeyFollower implements KeyListener {
  /** Of what it has heard. */
  changeCount = 0;
  readonly #ports: FollowerPorts;
  readonly #waiting = new WaitingKeys();
  #waiters: Waiter[] = [];
  /** Where the walk through all keys is; null: it is over. */
  #cursor: bigint | null = null;
  #hasBegun = false;
  #isPlanned = false;
  #isClosed = false;

  constructor(ports: FollowerPorts) {
    this.#ports = ports;
  }

  /** There are keys that it has still to look at. */
  get isBehind(): boolean {
    return this.#cursor !== null || this.#waiting.count > 0;
  }

  /** The first walk has not finished. */
  get isWalking(): boolean {
    return this.#cursor !== null || !this.#hasBegun;
  }

  get waitingCount(): number {
    return this.#waiting.count;
  }

  /** Listens from now on. */
  begin(): void {
    if (this.#hasBegun || this.#isClosed) return;
    this.#hasBegun = true;
    this.#ports.news.listen(this);
    this.walk();
  }

  /** All keys are looked at, anew. */
  walk(): void {
    this.#cursor = 0n;
    this.#plan();
  }

  /** Looks at what has changed, for a slice at most. */
  look(): void {
    this.begin();
    if (this.#waiting.count > 0) this.#work();
  }

  /** Catches up now. `beforeEach` may throw to stop that. */
  drain(beforeEach: () => void): void {
    while (this.isBehind) {
      beforeEach();
      this.#step();
    }
  }

  /** Resolves when everything was looked at that has changed up to now. */
  caughtUp(): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#ports.closedError());
    this.look();
    const { heard } = this.#waiting;
    if (this.#hasTaken(heard)) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ heard, resolve, reject }));
  }

  close(): void {
    this.#isClosed = true;
    this.#ports.news.leave(this);
    this.#waiting.clear();
    this.#cursor = null;
    for (const { reject } of this.#waiters.splice(0)) reject(this.#ports.closedError());
  }

  // ---- changes --------------------------------------------------------------------------------------------------

  keyChanged(): void {
    // Told again below, with its name.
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
    // One step at least: the machine may stand still for the whole slice.
    let hasMore = this.#step();
    while (hasMore && loop.nowMs() < endsAtMs) hasMore = this.#step();
    this.#ports.paused(hasMore);
    this.#tellWaiters();
    if (hasMore) this.#plan();
  }

  /** False: there is nothing to do. */
  #step(): boolean {
    const key = this.#waiting.take();
    if (key !== null) {
      this.#ports.look(key);
      return true;
    }
    if (this.#cursor === null) return false;
    const next = this.#ports.walk(this.#cursor, (found) => this.#ports.look(found));
    this.#cursor = next === 0n ? null : next;
    return true;
  }

  #hasTaken(heard: number): boolean {
    return this.#cursor === null && this.#waiting.taken >= heard;
  }

  #tellWaiters(): void {
    if (this.#waiters.length === 0) return;
    const waiters = this.#waiters;
    this.#waiters = waiters.filter(({ heard }) => !this.#hasTaken(heard));
    for (const { heard, resolve } of waiters) if (this.#hasTaken(heard)) resolve();
  }
}

/** Keys that have changed and are to be looked at, each once, in the order in which they were heard of. */
class WaitingKeys {
  #keys = new Set<string>();
  /** Goes on where it was: to begin anew would pass by all that was taken before. Never at its end, where it would stay. */
  #next: Iterator<string> = this.#keys.values();
  #heard = 0;

  get count(): number {
    return this.#keys.size;
  }

  /** How many were ever added. */
  get heard(): number {
    return this.#heard;
  }

  /** How many of those are looked at. */
  get taken(): number {
    return this.#heard - this.#keys.size;
  }

  add(key: string): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.#heard++;
  }

  /** Null: none waits. */
  take(): string | null {
    if (this.#keys.size === 0) return null;
    const key = this.#next.next().value as string;
    if (this.#keys.size === 1) this.clear();
    else this.#keys.delete(key);
    return key;
  }

  /** With a new Set, for the reason in `engine/state-machine/releasing-map.ts`. */
  clear(): void {
    this.#keys = new Set();
    this.#next = this.#keys.values();
  }
}
