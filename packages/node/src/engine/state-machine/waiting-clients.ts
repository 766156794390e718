/**
 * The replicated wait queues of blocked clients. Clients of all nodes share the queues, in the log order of their commands.
 *
 *   key ──▶ queue (lists, sorted sets, or one consumer group) ──▶ waiters, oldest first
 */
import { NameMap } from "../commands/registry/name-map.ts";
import { ReleasingMap } from "./releasing-map.ts";
import { DATABASES } from "@ferrite/storage";
import { nameIn } from "../commands/arguments/database.ts";
import type { WaitTarget } from "../commands/wait-queues.ts";
import { Argv } from "../resp/argv.ts";
import { readCommandRecord } from "./command-record.ts";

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
  /** The ID of the newest waiter, even if it is no longer blocked. */
  lastId = 0;
  #usedBytes = 0;

  get count(): number {
    return this.#waiters.size;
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
    const waiter = newWaiter(client, ++this.lastId, 0);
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
    if (this.lastId === 0) return null;
    return { lastId: this.lastId, waiters: [...this.#waiters.values()].map(waiterRecord) };
  }

  /** @throws TypeError if the record is malformed */
  restore(record: WaitingClientsRecord | null): void {
    this.#waiters.clear();
    this.#queues.clear();
    this.#counts.clear();
    this.#usedBytes = 0;
    this.lastId = record?.lastId ?? 0;
    for (const waiter of record?.waiters ?? []) this.#insert(waiterOf(waiter));
  }

  #insert(waiter: Waiter): void {
    this.#waiters.set(waiter.id, waiter);
    this.#usedBytes += sizeOf(waiter);
    this.#counts.set(waiter.node, this.countOf(waiter.node) + 1);
    for (const key of waiter.keys) {
      let queues = this.#queues.get(key);
      if (queues === undefined) this.#queues.set(key, (queues = new Map<string, WaitingQueue>()));
      queues.getOrInsertComputed(waiter.place.queue, () => new WaitingQueue()).add(waiter);
    }
  }
}

function sizeOf({ request }: Pick<Waiter, "request">): number {
  return request.length + WAITER_BYTES;
}

/** A blocked client, as recorded in the replicated state. */
export interface Waiter {
  /** IDs increase in log order. */
  readonly id: number;
  /** The client's node, as the 16 bytes of its UUID in a byte string. */
  readonly node: string;
  readonly userId: number;
  /** The ACL revision under which the request was last authorized. */
  readonly aclRevision: number;
  /** The command, in RESP. */
  readonly request: Buffer;
  readonly place: WaitTarget;
  readonly database: number;
  /** The keys, each combined with its database (`nameIn`), in request order. */
  readonly keys: readonly string[];
  /**
   * The time of the last entry from the client's node in which this waiter could have been served, or 0. It proves that
   * the node was alive then.
   */
  presentAtMs: number;
}

/** A client that is about to block. */
export type Newcomer = Omit<Waiter, "id" | "keys" | "presentAtMs">;

const argv = new Argv();

export function newWaiter(client: Newcomer, id: number, presentAtMs: number): Waiter {
  const { node, userId, aclRevision, request, place, database } = client;
  readCommandRecord(request, 0, request.length, argv);
  const keys: string[] = [];
  for (let at = 0; at < place.count; at++) {
    keys.push(nameIn(database, argv.latin1(place.first + at)));
  }
  return { id, node, userId, aclRevision, request, place, database, keys, presentAtMs };
}

/** The snapshot form of a waiter. */
export type WaiterRecord = readonly [
  id: number,
  node: string,
  userId: number,
  aclRevision: number,
  /** Byte string. */
  request: string,
  first: number,
  count: number,
  queue: string,
  presentAtMs: number,
  /** Omitted for database 0, the only one that older members know. */
  database?: number,
];

export function waiterRecord(waiter: Waiter): WaiterRecord {
  const { id, node, userId, aclRevision, request, place, presentAtMs, database } = waiter;
  const { first, count, queue } = place;
  const text = request.toString("latin1");
  const record = [id, node, userId, aclRevision, text, first, count, queue, presentAtMs] as const;
  return database === 0 ? record : [...record, database];
}

/** @throws TypeError if the record is malformed */
export function waiterOf(record: WaiterRecord): Waiter {
  const [id, node, userId, aclRevision, request, first, count, queue, presentAtMs] = record;
  const database = record[9] ?? 0;
  const numbers = [id, userId, aclRevision, first, count, presentAtMs, database];
  const isWhole =
    numbers.every((number) => Number.isSafeInteger(number) && number >= 0) && database < DATABASES;
  if (!isWhole || [node, request, queue].some((text) => typeof text !== "string")) {
    throw new TypeError("a client that waits is described by something else");
  }
  const place = { first, count, queue };
  const bytes = Buffer.from(request, "latin1");
  return newWaiter({ node, userId, aclRevision, request: bytes, place, database }, id, presentAtMs);
}

// Parses the requests of blocked clients. A waiter may be examined once per key, so a request with many keys is cached to avoid quadratic
// time.

/** A request with at most this many keys is parsed again each time. */
export const FEW_KEYS_MAX = 8;

interface ReadRequest {
  readonly argv: Argv;
  /** The index of the first argument that names each key. */
  readonly indexes: NameMap<number>;
}

export class WaiterRequests {
  readonly #kept = new WeakMap<Waiter, ReadRequest>();
  readonly #shown: Argv = new Argv();

  /** The result is valid until the next call. */
  argvOf(waiter: Waiter): Argv {
    if (waiter.place.count > FEW_KEYS_MAX) return this.#keptOf(waiter).argv;
    return read(waiter, this.#shown);
  }

  /** The index of the argument that names `key`. */
  indexOf(waiter: Waiter, key: string): number {
    const { first, count } = waiter.place;
    if (count > FEW_KEYS_MAX) return this.#keptOf(waiter).indexes.get(key)!;
    return first + waiter.keys.indexOf(key);
  }

  #keptOf(waiter: Waiter): ReadRequest {
    let kept = this.#kept.get(waiter);
    if (kept === undefined) {
      const argv = read(waiter, new Argv());
      const { keys } = waiter;
      const indexes = new NameMap<number>();
      for (let at = keys.length - 1; at >= 0; at--) indexes.set(keys[at], waiter.place.first + at);
      kept = { argv, indexes };
      this.#kept.set(waiter, kept);
    }
    return kept;
  }
}

function read({ request }: Waiter, argv: Argv): Argv {
  readCommandRecord(request, 0, request.length, argv);
  return argv;
}

// A FIFO queue of the waiters that want the same kind of data from one key. It is a linked list, because finding the first entry of a Map
// scans past all recently deleted ones.

export interface QueuePlace {
  readonly waiter: Waiter;
  readonly next: QueuePlace | null;
}

interface Link extends QueuePlace {
  next: Link | null;
  previous: Link | null;
}

/**
 * The position of a scan through the queue within one log entry. While the head cannot be served, the scan offers the
 * key's elements to waiters, whose nodes must then claim them (waiting-service.ts). Not replicated.
 */
export interface Walk {
  readonly entryIndex: number;
  last: QueuePlace | null;
  count: number;
  /** The number of elements that the key must hold for the offers to continue. */
  stockMin: number;
}

export class WaitingQueue {
  /** Reset when a waiter leaves. */
  walk: Walk | null = null;
  /**
   * The index of the log entry during which this queue need not be checked again. Reset when its waiters or its key
   * change. Not replicated.
   */
  settledIn: number | null = null;
  readonly #links = new Map<number, Link>();
  first: QueuePlace | null = null;
  #last: Link | null = null;

  /** True if, within the entry `settledIn`, more elements would not lead to more offers. */
  get isSaturated(): boolean {
    const { walk } = this;
    if (walk === null || walk.entryIndex !== this.settledIn) return false;
    return walk.last === this.#last || walk.stockMin === Infinity;
  }

  /** A waiter that names a key twice is queued once. */
  add(waiter: Waiter): void {
    if (this.#links.has(waiter.id)) return;
    const link: Link = { waiter, next: null, previous: this.#last };
    if (this.#last === null) this.first = link;
    else this.#last.next = link;
    this.#last = link;
    this.#links.set(waiter.id, link);
    this.settledIn = null;
  }

  delete({ id }: Waiter): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    const { next, previous } = link;
    if (previous === null) this.first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    // A removed link in the old generation would keep all its successors alive until a full garbage collection.
    link.next = link.previous = null;
    this.#links.delete(id);
    this.walk = null;
    this.settledIn = null;
  }
}
