/**
 * Clients with something to send. The replica ends a round after each apply, so that all replies of a commit leave in one socket
 * write per client; what is made outside of one is sent at the end of this turn of the event loop.
 *
 * Who listens to a channel is not sent what others say in each turn, but once for all that have come at a time: with 50 clients that
 * publish and 100 that listen that is a write for some dozens of messages.
 *
 * To write to thousands takes longer than heartbeats can wait. Such a round goes on in the next turns, and is behind until it is over:
 * whatever would make more to send waits for that (DESIGN.md, "Very many clients at once").
 */
import { InvalidationOrder, type ToldClient } from "./invalidation-order.ts";

export interface FlushedClient {
  /** In the list already. */
  isDirty: boolean;
  /** The same of the list of listeners. */
  isListed: boolean;
  flush(): void;
}

export interface FlushRoundPorts {
  /** So long clients are written to at a time; one at least. */
  readonly sliceMs: number;
  /** Runs something when all events of this turn are through. */
  defer(run: () => void): void;
  /** Runs something once all that has come by now was taken in. */
  later(run: () => void): void;
  /** More may have to be sent first; it is added now. */
  beforeFirst(): void;
  /** All who listen have been written to. */
  afterListeners(tookMs: number): void;
  fellBehind(): void;
  /** Not within anybody's command. */
  caughtUp(): void;
}

export class FlushRound {
  readonly #clients: FlushedClient[] = [];
  /** So many of them belong to a round that is behind: it would never end if those counted who ask again and are refused at once. */
  #dueClients = Infinity;
  readonly #listeners: FlushedClient[] = [];
  /** So many of them belong to the round that has begun. Who hears something again meanwhile is for the next. */
  #dueListeners = 0;
  #listenersBeganMs = 0;
  /** They are sent what the others must not be seen to know before them. */
  readonly #first = new InvalidationOrder();
  readonly #ports: FlushRoundPorts;
  #isScheduled = false;
  #isBehind = false;
  /** It is behind, and between two slices. */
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

  addFirst(client: ToldClient): void {
    this.#first.told(client);
    this.#schedule();
  }

  /** See `InvalidationOrder.answers`. */
  addGated(client: ToldClient): void {
    this.#first.answers(client);
    this.#schedule();
  }

  /** It hears what many do, and may hear more soon. */
  addListener(client: FlushedClient): void {
    if (client.isListed) return;
    client.isListed = true;
    if (this.#listeners.push(client) === 1) this.#ports.later(this.#endTurn);
  }

  /** False: some are left for a later turn, and nobody else may be sent anything until then. */
  endFirst(): boolean {
    this.#ports.beforeFirst();
    const first = this.#first;
    if (first.isEmpty) return true;
    if (this.#isPaused) return false;
    first.send(performance.now() + this.#ports.sliceMs);
    if (!first.isEmpty) this.#pause();
    return first.isEmpty;
  }

  /** Sends what they have, one socket write per client. */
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

  /** False, here and below: some are left. */
  #sendReplies(): boolean {
    if (!this.endFirst()) return false;
    const clients = this.#clients;
    if (clients.length === 0 || this.#dueClients === 0) return true;
    const untilMs = performance.now() + this.#ports.sliceMs;
    let count = 0;
    // Settling one may add others; they are appended and visited too.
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
    // Where one round after the other is behind, theirs would never come.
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
    // In case nobody calls `end`.
    this.#ports.defer(this.#endEvent);
  }
}

function dropFirst(clients: FlushedClient[], count: number): void {
  if (count >= clients.length) clients.length = 0;
  else clients.splice(0, count);
}
