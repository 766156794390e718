/**
 * Serves blocked clients after a record has changed their keys.
 *
 *   head of the queue ─ its node proposed this entry ─▶ served: the node was alive a moment ago, as for any write
 *                     └ it is on another node ────────▶ offered: the element stays until that node claims it in a later entry
 *
 * A dead node therefore receives nothing, and no element is delivered twice. Waiters are served in queue order, so a claim that arrives
 * before those of earlier waiters stays valid for CLAIM_STANDS_MS.
 */
import { NameSet } from "../commands/registry/name-map.ts";
import { DATABASES, ValueType } from "@ferrite/storage";
import type { WaitingWrite, WriteCommand } from "../commands/command.ts";
import { databaseOfName, nameIn } from "../commands/arguments/database.ts";
import {
  isGroupQueue,
  LIST_QUEUE,
  SORTED_SET_QUEUE,
  type WaitQueues,
  type WaitTarget,
} from "../commands/wait-queues.ts";
import { Argv } from "../resp/argv.ts";
import { byteString } from "../resp/byte-strings.ts";
import { encodeRequest } from "../resp/multibulk.ts";
import { SERVED_AT_ONCE_MIN, type ApplyTimeSlice } from "./apply-listener.ts";
import { ValueAwaited } from "./atomic-requests.ts";
import { readCommandRecord } from "./command-record.ts";
import { WaitingClients, type Waiter, type WaitingQueue } from "./waiting-clients.ts";
import { encodeInternalWrite, InternalWrite } from "./internal-writes.ts";
import type { AwaitedLines } from "./key-changes.ts";
import type { CommandsInApply, CommandsInApplyParts } from "./commands-in-apply.ts";
import type { ApplyContext } from "./apply-context.ts";
import { SilentReply } from "../resp/reply.ts";

/** Claims from different nodes arrive in any order. An early claim waits this long, in log time, for those of earlier waiters. */
export const CLAIM_STANDS_MS = 100;

const TOO_MANY =
  "ERR too many clients wait for keys (WAITING_BYTES_MAX); this one was not served and does not wait";

export interface ServiceParts extends CommandsInApplyParts {
  readonly commands: CommandsInApply;
  readonly users: { readonly revision: number };
  /** Holds the arguments of the record being applied. */
  readonly context: ApplyContext;
  readonly serving: ApplyContext;
}

/** The log position at which waiters are served. `node` is the entry's origin, or "" for an entry of the leader itself. */
export interface ServicePlace {
  readonly index: number;
  timeMs: number;
  readonly node: string;
}

/** A queue whose head needs a claim from its node. `waits` and `index` refer to the head's request, which is in `serving`. */
interface HeldQueue {
  readonly key: string;
  readonly queue: WaitingQueue;
  readonly waits: WaitingWrite;
  readonly index: number;
}

export class WaitingService implements WaitQueues, AwaitedLines {
  readonly clients: WaitingClients = new WaitingClients();
  readonly #machine: ServiceParts;
  readonly #silent: SilentReply = new SilentReply();
  /** Keys that may have data for a waiter, in the order in which they became ready. */
  #ready = new NameSet();
  #serving: Generator<ValueAwaited | null> | null = null;
  #joined: Waiter | null = null;

  constructor(machine: ServiceParts) {
    this.#machine = machine;
  }

  // ---- Clients that block -------------------------------------------------------------------------------------

  isTaken(index: number, queue: string): boolean {
    if (this.clients.count === 0) return false;
    const { keyspace, context } = this.#machine;
    const key = nameIn(keyspace.database, context.argv.latin1(index));
    return this.clients.queuesOf(key)?.has(queue) === true;
  }

  join(place: WaitTarget): void {
    const { keyspace, reader, context } = this.#machine;
    const waiter = this.clients.add({
      node: reader.originKey,
      userId: reader.recordUserId,
      aclRevision: this.#machine.users.revision,
      request: Buffer.from(reader.buffer.subarray(context.commandStart, reader.recordEnd)),
      place,
      database: keyspace.database,
    });
    if (waiter === null) return context.reply.error(TOO_MANY);
    this.#joined = waiter;
    // The keys may hold more elements than the earlier waiters will take.
    this.#look(waiter.keys);
  }

  /** The client that the last record has blocked, or null. */
  takeJoined(): Waiter | null {
    const joined = this.#joined;
    this.#joined = null;
    return joined;
  }

  // ---- Keys that change ---------------------------------------------------------------------------------------

  get isAwaited(): boolean {
    return this.clients.count > 0;
  }

  get readyCount(): number {
    return this.#ready.size;
  }

  set readyCount(count: number) {
    if (count === this.#ready.size) return;
    const kept = [...this.#ready].slice(0, count);
    this.#ready = new NameSet();
    for (const key of kept) this.#ready.add(key);
  }

  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    database: number,
    event: string,
  ): void {
    const name = nameIn(database, byteString(buffer, start, end));
    const queues = this.clients.queuesOf(name);
    if (queues === undefined) return;
    for (const queue of queues.values()) {
      if (event !== "xadd" || !queue.isSaturated) queue.settledIn = null;
    }
    const { keyspace, context } = this.#machine;
    const ref = keyspace.find(buffer, start, end, context.nowMs);
    const type = ref === 0 ? null : keyspace.type(ref);
    const isWanted =
      (type === ValueType.List && queues.has(LIST_QUEUE)) ||
      (type === ValueType.SortedSet && queues.has(SORTED_SET_QUEUE));
    // Blocked stream consumers must also wake when their stream is deleted.
    const others = Number(queues.has(LIST_QUEUE)) + Number(queues.has(SORTED_SET_QUEUE));
    if (isWanted || queues.size > others) this.#ready.add(name);
  }

  lastIdSet(buffer: Uint8Array, start: number, end: number, database: number): void {
    this.#unsettle(nameIn(database, byteString(buffer, start, end)));
  }

  allChanged(): void {
    for (const key of this.clients.keys()) {
      this.#unsettle(key);
      this.#ready.add(key);
    }
  }

  #unsettle(key: string): void {
    for (const queue of this.clients.queuesOf(key)?.values() ?? []) queue.settledIn = null;
  }

  /** `work` has to be called again before anything else is applied. */
  get isInterrupted(): boolean {
    return this.#serving !== null;
  }

  /** Serves as many waiters as `throttle` allows. One record can unblock thousands. @throws ValueAwaited, after which it can continue */
  work(at: ServicePlace, throttle: ApplyTimeSlice | null): void {
    if (this.#serving === null && this.#ready.size === 0) return;
    const serving = (this.#serving ??= this.#serveReady(at));
    let awaited: ValueAwaited | null = null;
    for (let count = 1; this.#serving !== null && awaited === null; count++) {
      const step = serving.next();
      if (step.done === true) this.#serving = null;
      else if (step.value !== null) awaited = step.value;
      else if (count >= SERVED_AT_ONCE_MIN && throttle?.isOver() === true) break;
    }
    this.#machine.keyspace.database = 0;
    if (awaited !== null) throw awaited;
  }

  /** Yields after each client, and before one whose values are on disk. Serving one client may make another key ready, as BLMOVE does. */
  *#serveReady(at: ServicePlace): Generator<ValueAwaited | null> {
    while (this.#ready.size > 0) {
      const keys = this.#ready;
      this.#ready = new NameSet();
      for (const key of keys) {
        for (const queue of this.clients.queuesOf(key)?.values() ?? []) {
          if (queue.settledIn === at.index) continue;
          yield* this.#serveQueue(key, queue, at);
          // A stream can have hundreds of groups, and each action of any consumer would otherwise recheck all of them.
          const { first } = queue;
          if (first !== null && isGroupQueue(first.waiter.place.queue)) queue.settledIn = at.index;
        }
      }
    }
  }

  *#serveQueue(key: string, queue: WaitingQueue, at: ServicePlace): Generator<ValueAwaited | null> {
    for (;;) {
      try {
        if (!this.#serveFirst(key, queue, at)) return;
        yield null;
      } catch (error) {
        if (!(error instanceof ValueAwaited)) throw error;
        yield error;
      }
    }
  }

  /** Returns false if the queue is empty, the key has nothing for its head, or the head's node must claim first. */
  #serveFirst(key: string, queue: WaitingQueue, at: ServicePlace): boolean {
    if (queue.first === null) return false;
    const { keyspace, serving } = this.#machine;
    keyspace.database = databaseOfName(key);
    serving.nowMs = at.timeMs;
    const { waiter } = queue.first;
    const command = this.#commandOf(waiter);
    const waits = command.waits!;
    const index = this.clients.requests.indexOf(waiter, key);
    const stock = this.#stock(waits, index, 1);
    if (stock === 0) return false;
    const isServed = notePresence(waiter, at) || stock === Infinity;
    if (isServed) this.#answer(waiter, { command, index }, at);
    else this.#offer({ key, queue, waits, index }, at);
    return isServed;
  }

  /**
   * Makes offers to as many waiters as the key has elements for. A burst of thousands of elements calls this for each
   * element and each claim, so the scan resumes where it stopped: the waiters that it has passed in this entry need no
   * second offer.
   */
  #offer({ key, queue, waits, index }: HeldQueue, at: ServicePlace): void {
    const { requests } = this.clients;
    if (queue.walk?.entryIndex !== at.index) {
      queue.walk = { entryIndex: at.index, last: null, count: 0, stockMin: 1 };
    }
    const { walk } = queue;
    let place = walk.last === null ? queue.first : walk.last.next;
    if (place === null) return;
    const stock = this.#stock(waits, index, Infinity);
    for (; place !== null; place = place.next) {
      const { waiter } = place;
      // Assumes that every earlier waiter takes as many elements as this one.
      const taken =
        walk.count === 0 ? 0 : walk.count * (waits.portionOf?.(requests.argvOf(waiter)) ?? 1);
      walk.stockMin = Math.max(walk.stockMin, taken + 1);
      if (stock < walk.stockMin) return;
      walk.last = place;
      walk.count++;
      if (!notePresence(waiter, at))
        this.#machine.listener.waiting?.offered(waiter, requests.indexOf(waiter, key));
    }
  }

  /** See `WaitingWrite.stock`. @throws ValueAwaited */
  #stock(waits: WaitingWrite, index: number, countMax: number): number {
    const { atomic, serving } = this.#machine;
    let stock = 0;
    atomic.runStep(serving, () => (stock = waits.stock(serving, index, countMax)), "discard");
    return stock;
  }

  #answer(
    waiter: Waiter,
    served: { readonly command: WriteCommand; readonly index: number },
    at: ServicePlace,
  ): void {
    const { serving, commands, atomic } = this.#machine;
    // A waiter whose command may be undone keeps its place until that has run.
    const mayWait = atomic.hasColdData;
    if (!mayWait) this.cancel(waiter);
    serving.reply = this.#machine.listener.waiting?.beginAnswer(waiter) ?? this.#silent;
    atomic.runStep(serving, () => commands.serve(serving, waiter, served));
    if (mayWait) this.cancel(waiter);
    this.#machine.listener.waiting?.endAnswer(waiter, at.index);
  }

  /** Loads the waiter's request into the `serving` context. */
  #commandOf(waiter: Waiter): WriteCommand {
    const { serving, table } = this.#machine;
    serving.argv.show(this.clients.requests.argvOf(waiter));
    return table.lookupWrite(serving.argv)!;
  }

  /** Marks the keys as ready if they have waiters. */
  #look(keys: readonly string[]): void {
    for (const key of keys) if (this.clients.queuesOf(key) !== undefined) this.#ready.add(key);
  }

  // ---- Internal writes about blocked clients ------------------------------------------------------------------

  /** The waiter's node confirms that the client still wants the data of the key at argument `index`. 0 means any of its keys. */
  claim(waiter: Waiter, index: number): void {
    const { keys } = waiter;
    const at = index - waiter.place.first;
    this.#look(index === 0 ? keys : keys.slice(at, at + 1));
  }

  cancel(waiter: Waiter): void {
    this.#look(this.clients.remove(waiter));
  }

  /** Drops the waiters of `node` with IDs up to `lastId`. */
  drop(node: string, lastId: number): void {
    this.dropWhere((waiter) => waiter.node === node && waiter.id <= lastId);
  }

  /** Removes the matching waiters. Their nodes then submit the requests again. */
  dropWhere(isDropped: (waiter: Waiter) => boolean): void {
    for (const waiter of this.clients.all()) {
      if (!isDropped(waiter)) continue;
      this.cancel(waiter);
      this.#machine.listener.waiting?.dropped(waiter);
    }
  }

  /** Runs the command that puts back elements served to a client that had disconnected. Returns false if the slot has moved. */
  giveBack(database: number, words: readonly string[]): boolean {
    const { keyspace, serving, context, table, commands } = this.#machine;
    const request = encodeRequest(words.map((word) => Buffer.from(word, "latin1")));
    const argv = new Argv();
    readCommandRecord(request, 0, request.length, argv);
    serving.argv.show(argv);
    const command = table.lookupWrite(serving.argv);
    if (command === null) return true;
    serving.reply = this.#silent;
    serving.nowMs = context.nowMs;
    // Mask the number, because flushed keys wait for their deletion in internal databases with higher numbers.
    keyspace.database = database & (DATABASES - 1);
    const hasRun = commands.runForNode(command, serving);
    keyspace.database = 0;
    return hasRun;
  }
}

/**
 * Whether the waiter's node is known to be alive: it proposed this entry, or an earlier one that reached this waiter
 * within `CLAIM_STANDS_MS`. Updates `presentAtMs`.
 */
function notePresence(waiter: Waiter, at: ServicePlace): boolean {
  if (waiter.node === at.node) waiter.presentAtMs = at.timeMs;
  return at.timeMs - waiter.presentAtMs <= CLAIM_STANDS_MS;
}

// The internal writes about blocked clients (waiters). With a claim, a node confirms that its client still wants the
// data at key argument `index`.

export function encodeClaim({ id }: Waiter, index: number): Buffer {
  return encodeInternalWrite(InternalWrite.ClaimForWaiter, [String(id), String(index)]);
}

export function encodeCancel(waiterId: number): Buffer {
  return encodeInternalWrite(InternalWrite.CancelWaiter, [String(waiterId)]);
}

/** A no-op that only advances the log time, because no waiter has the ID 0. */
export const NO_CHANGE: Buffer = encodeCancel(0);

/** `node`: 16 bytes as a byte string. */
export function encodeDrop(node: string, lastId: number): Buffer {
  return encodeInternalWrite(InternalWrite.DropWaiters, [node, String(lastId)]);
}

/** For a database other than 0, this word and the database number precede the command. No command has an empty name. */
const IN_DATABASE = "";

/** `words` is the command that puts back elements served to a client that had disconnected. */
export function encodeGiveBack(words: readonly string[], database: number): Buffer {
  const place = database === 0 ? [] : [IN_DATABASE, String(database)];
  return encodeInternalWrite(InternalWrite.GiveBack, [...place, ...words]);
}

/**
 * Applies a write proposed by `node`. Returns the number of affected waiters (0 if the waiter is no longer blocked), an error reply, or
 * null if the write is of another kind.
 */
export function applyWaitingWrite(
  service: WaitingService,
  [name, ...words]: readonly string[],
  node: string,
): number | string | null {
  const [first, second] = words;
  if (name === InternalWrite.GiveBack) {
    const isBack =
      first === IN_DATABASE
        ? service.giveBack(Number(second), words.slice(2))
        : service.giveBack(0, words);
    return isBack ? 1 : "ERR the slot of the key is moving to another shard";
  }
  if (name === InternalWrite.DropWaiters) {
    const before = service.clients.count;
    service.drop(first, Number(second));
    return before - service.clients.count;
  }
  if (name !== InternalWrite.ClaimForWaiter && name !== InternalWrite.CancelWaiter) return null;
  const waiter = service.clients.get(Number(first));
  // A node may claim or cancel only for its own clients.
  if (waiter === undefined || waiter.node !== node) return 0;
  if (name === InternalWrite.CancelWaiter) service.cancel(waiter);
  else service.claim(waiter, Number(second));
  return 1;
}
