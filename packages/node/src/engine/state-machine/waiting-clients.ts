/**
 * The replicated wait queues of blocked clients. Clients of all nodes share the queues, in the log order of their commands.
 *
 *   key ──▶ queue (lists, sorted sets, or one consumer group) ──▶ waiters, oldest first
 */
import { NameMap } from "../commands/registry/name-map.ts";
import { ReleasingMap } from "./releasing-map.ts";
import { WaiterRequests } from "./waiter-requests.ts";
import {
  newWaiter,
  waiterOf,
  waiterRecord,
  type Newcomer,
  type Waiter,
  type WaiterRecord,
} from "./waiter.ts";
import { WaitingQueue } from "./waiting-queue.ts";

/** Limits the total size of blocked requests. They take at most twice as much in a snapshot's header (snapshot-format.ts). */
export const WAITING_BYTES_MAX: number = 6 * 1024 * 1024;
/** The overhead of a waiter besides its request. */
const WAITER_BYTES = 100;

export interface WaitingClientsRecord {
  readonly lastId: number;
  readonly waiters: readonly WaiterRecord[];
}

export class WaitingClients {
  readonly requests: WaiterRequests = new WaiterRequests();
  readonly #waiters = new ReleasingMap<number, Waiter>();
  readonly #queues = new NameMap<Map<string, WaitingQueue>>(new ReleasingMap());
  /** How many clients each node has. */
  readonly #counts = new ReleasingMap<string, number>();
  #lastId = 0;
  #usedBytes = 0;

  get count(): number {
    return this.#waiters.size;
  }

  /** The ID of the newest waiter, even if it is no longer blocked. */
  get lastId(): number {
    return this.#lastId;
  }

  get(id: number): Waiter | undefined {
    return this.#waiters.get(id);
  }

  /** Oldest first. */
  all(): IterableIterator<Waiter> {
    return this.#waiters.values();
  }

  /** The nodes that have blocked clients, each as its 16 UUID bytes in a byte string. */
  nodes(): IterableIterator<string> {
    return this.#counts.keys();
  }

  countOf(node: string): number {
    return this.#counts.get(node) ?? 0;
  }

  /** The queues of a key (qualified by `nameIn`), by queue name. */
  queuesOf(key: string): ReadonlyMap<string, WaitingQueue> | undefined {
    return this.#queues.get(key);
  }

  /** The keys on which clients are blocked. */
  keys(): IterableIterator<string> {
    return this.#queues.keys();
  }

  /** Appends a client to the queues of its keys. Returns null if that would exceed `WAITING_BYTES_MAX`. */
  add(client: Newcomer): Waiter | null {
    if (this.#usedBytes + sizeOf(client) > WAITING_BYTES_MAX) return null;
    const waiter = newWaiter(client, ++this.#lastId, 0);
    this.#insert(waiter);
    return waiter;
  }

  /** Returns the keys on which the waiter was blocked. */
  remove(waiter: Waiter): readonly string[] {
    this.#waiters.delete(waiter.id);
    this.#usedBytes -= sizeOf(waiter);
    const left = this.countOf(waiter.node) - 1;
    if (left === 0) this.#counts.delete(waiter.node);
    else this.#counts.set(waiter.node, left);
    const { keys } = waiter;
    for (const key of keys) {
      const queues = this.#queues.get(key);
      const queue = queues?.get(waiter.place.queue);
      queue?.delete(waiter);
      if (queue?.first === null) queues?.delete(waiter.place.queue);
      if (queues?.size === 0) this.#queues.delete(key);
    }
    return keys;
  }

  /** Null until the first client has blocked, so that the state equals that of versions without blocking commands. */
  record(): WaitingClientsRecord | null {
    if (this.#lastId === 0) return null;
    return { lastId: this.#lastId, waiters: [...this.#waiters.values()].map(waiterRecord) };
  }

  /** @throws TypeError if the record is malformed */
  restore(record: WaitingClientsRecord | null): void {
    this.#waiters.clear();
    this.#queues.clear();
    this.#counts.clear();
    this.#usedBytes = 0;
    this.#lastId = record?.lastId ?? 0;
    for (const waiter of record?.waiters ?? []) this.#insert(waiterOf(waiter));
  }

  #insert(waiter: Waiter): void {
    this.#waiters.set(waiter.id, waiter);
    this.#usedBytes += sizeOf(waiter);
    this.#counts.set(waiter.node, this.countOf(waiter.node) + 1);
    for (const key of waiter.keys) {
      const queues = entryOf(this.#queues, key, () => new Map<string, WaitingQueue>());
      entryOf(queues, waiter.place.queue, () => new WaitingQueue()).add(waiter);
    }
  }
}

function sizeOf({ request }: Pick<Waiter, "request">): number {
  return request.length + WAITER_BYTES;
}

function entryOf<Key, Value>(
  map: { get(key: Key): Value | undefined; set(key: Key, value: Value): void },
  key: Key,
  make: () => Value,
): Value {
  let value = map.get(key);
  if (value === undefined) {
    value = make();
    map.set(key, value);
  }
  return value;
}
