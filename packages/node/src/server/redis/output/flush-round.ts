/**
 * Schedules socket writes. The replica ends a round after each apply, so all replies of a commit leave in one write per client. Other
 * replies are sent at the end of the event loop iteration.
 *
 * Subscribers are flushed once for all messages that arrived together, so that one write carries dozens of messages under load.
 *
 * Writing to thousands of clients takes longer than heartbeats can wait. Such a round continues in later iterations and is "behind" until
 * it ends. Meanwhile, work that would produce more output waits (see "Fairness" in packages/node/src/server/redis/DESIGN.md).
 */
import { InvalidationOrder, type NotifiedClient } from "./invalidation-order.ts";

export interface FlushedClient {
  /** Whether the client is in the list of clients to flush. */
  isDirty: boolean;
  /** Whether the client is in the list of subscribers to flush. */
  isListed: boolean;
  flush(): void;
}

export interface FlushRoundPorts {
  /** The time slice for writing. At least one client is flushed per slice. */
  readonly sliceMs: number;
  /** Runs a callback after all events of this iteration. */
  defer(run: () => void): void;
  /** Runs a callback after all input that has arrived so far was processed. */
  later(run: () => void): void;
  /** Called before invalidations are sent, to add the batched ones. */
  beforeFirst(): void;
  /** Called after all subscribers were flushed. */
  afterListeners(tookMs: number): void;
  fellBehind(): void;
  /** Called when a late round has ended, and never from within a command. */
  caughtUp(): void;
}

export class FlushRound {
  readonly #clients: FlushedClient[] = [];
  /** The clients that belong to a late round. Without this bound, clients that retry after immediate errors would keep it from ending. */
  #dueClients = Infinity;
  readonly #listeners: FlushedClient[] = [];
  /** The subscribers that belong to the current round. Those that get more messages meanwhile wait for the next. */
  #dueListeners = 0;
  #listenersBeganMs = 0;
  /** Invalidations, which must leave before any reply that shows the new values. */
  readonly #first = new InvalidationOrder();
  readonly #ports: FlushRoundPorts;
  #isScheduled = false;
  #isBehind = false;
  /** Whether a late round is between two slices. */
  #isPaused = false;
  readonly #endEvent = (): void => {
    this.#isScheduled = false;
    if (!this.#isBehind && !this.#sendReplies()) this.#pause();
  };
  readonly #endTurn: () => void = () => this.end();

  constructor(ports: FlushRoundPorts) {
    this.#ports = ports;
  }

  get isBehind(): boolean {
    return this.#isBehind;
  }

  add(client: FlushedClient): void {
    if (client.isDirty) return;
    client.isDirty = true;
    this.#clients.push(client);
    this.#schedule();
  }

  addFirst(client: NotifiedClient): void {
    this.#first.reported(client);
    this.#schedule();
  }

  /** See `InvalidationOrder.answers`. */
  addGated(client: NotifiedClient): void {
    this.#first.answers(client);
    this.#schedule();
  }

  /** Adds a subscriber, whose flush is delayed because more messages may follow. */
  addListener(client: FlushedClient): void {
    if (client.isListed) return;
    client.isListed = true;
    if (this.#listeners.push(client) === 1) this.#ports.later(this.#endTurn);
  }

  /** Sends invalidations. Returns false if some remain for a later iteration; nothing else may be sent until then. */
  endFirst(): boolean {
    this.#ports.beforeFirst();
    const first = this.#first;
    if (first.isEmpty) return true;
    if (this.#isPaused) return false;
    first.send(performance.now() + this.#ports.sliceMs);
    if (!first.isEmpty) this.#pause();
    return first.isEmpty;
  }

  /** Flushes all pending output, with one socket write per client. */
  end(): void {
    if (this.#isBehind) return;
    this.#isScheduled = false;
    const hasReplied = this.#sendReplies();
    this.#includeListeners();
    if (hasReplied && this.#sendMessages()) this.#planListeners();
    else this.#pause();
  }

  #includeListeners(): void {
    this.#dueListeners = this.#listeners.length;
    if (this.#dueListeners > 0) this.#listenersBeganMs = performance.now();
  }

  /** Like `#sendMessages`, returns false if some clients remain. */
  #sendReplies(): boolean {
    if (!this.endFirst()) return false;
    const clients = this.#clients;
    if (clients.length === 0 || this.#dueClients === 0) return true;
    const untilMs = performance.now() + this.#ports.sliceMs;
    let count = 0;
    // Flushing one client may add others, which are appended and visited too.
    do clients[count++].flush();
    while (count < clients.length && this.#hasTime(untilMs));
    dropFirst(clients, count);
    if (clients.length === 0) return !this.#isPaused;
    this.#dueClients = Math.max(0, Math.min(this.#dueClients - count, clients.length));
    return this.#dueClients === 0 && !this.#isPaused;
  }

  #sendMessages(): boolean {
    if (this.#dueListeners === 0) return true;
    const listeners = this.#listeners;
    const untilMs = performance.now() + this.#ports.sliceMs;
    let count = 0;
    do {
      const client = listeners[count++];
      client.isListed = false;
      client.flush();
    } while (count < this.#dueListeners && this.#hasTime(untilMs));
    dropFirst(listeners, count);
    this.#dueListeners -= count;
    if (this.#dueListeners > 0) return false;
    this.#ports.afterListeners(performance.now() - this.#listenersBeganMs);
    return !this.#isPaused;
  }

  #hasTime(untilMs: number): boolean {
    return !this.#isPaused && performance.now() < untilMs;
  }

  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#ports.defer(() => this.#goOn());
    if (this.#isBehind) return;
    this.#isBehind = true;
    // If every round were late, subscribers would otherwise starve.
    if (this.#dueListeners === 0) this.#includeListeners();
    this.#ports.fellBehind();
  }

  #goOn(): void {
    this.#isPaused = false;
    if (!this.#sendReplies() || !this.#sendMessages()) return this.#pause();
    this.#isBehind = false;
    this.#dueClients = Infinity;
    if (this.#clients.length > 0) this.#schedule();
    this.#planListeners();
    this.#ports.caughtUp();
  }

  #planListeners(): void {
    if (this.#listeners.length > 0) this.#ports.later(this.#endTurn);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // This is the fallback for when the replica does not call `end`.
    this.#ports.defer(this.#endEvent);
  }
}

function dropFirst(clients: FlushedClient[], count: number): void {
  if (count >= clients.length) clients.length = 0;
  else clients.splice(0, count);
}
