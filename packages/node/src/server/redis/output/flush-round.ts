/**
 * Schedules socket writes. The replica ends a round after each apply, so all replies of a commit leave in one write per client. Other
 * replies are sent at the end of the event loop iteration.
 *
 * Subscribers are flushed once for all messages that arrived together, so that one write carries dozens of messages under load.
 *
 * Writing to thousands of clients takes longer than heartbeats can wait. Such a round continues in later iterations and is "behind" until
 * it ends. Meanwhile, work that would produce more output waits (see "Fairness" in packages/node/src/server/redis/DESIGN.md).
 */

export interface NotifiedClient {
  /** Sends the output before the first gate. It processes no requests, because another client's command may be running. */
  sendNotifications(): void;
  /** Holds back all further replies. */
  closeGate(): void;
  /** Opens the oldest gate. Returns true if an invalidation may have been waiting behind it. */
  openGate(): boolean;
}

/**
 * Invalidations must leave before any later reply, on whichever socket. A client that receives both has them in one stream, whose order
 * must be kept. So its replies are queued behind a gate (|), which opens after the earlier invalidations ("told") were sent:
 *
 *   one      told a | +OK, told b, new b, told c       first what is before the gates,
 *   other    told a, told b | +OK, told c, new c       then gate after gate, as they were closed
 */
export class InvalidationOrder {
  readonly #reported = new Set<NotifiedClient>();
  /** One element per gate. Those before `#openedCount` are open. */
  readonly #gated: NotifiedClient[] = [];
  #openedCount = 0;

  /** Whether nothing constrains the order of output. */
  get isEmpty(): boolean {
    return this.#reported.size === 0 && this.#gated.length === 0;
  }

  reported(client: NotifiedClient): void {
    this.#reported.add(client);
  }

  /**
   * Called before a reply to a client that may get invalidations. Consecutive replies share a gate, so a pipeline needs no extra writes.
   */
  answers(client: NotifiedClient): void {
    if (this.#gated.at(-1) === client) return;
    this.#gated.push(client);
    client.closeGate();
  }

  /** Writes to at least one client, and continues until the monotonic time `untilMs`. */
  send(untilMs: number): void {
    for (const client of this.#reported) {
      // Delete it first, because sending may add it again.
      this.#reported.delete(client);
      client.sendNotifications();
      if (performance.now() >= untilMs) return;
    }
    const gated = this.#gated;
    while (gated.length > 0) {
      const client = gated[this.#openedCount++];
      if (this.#openedCount === gated.length) gated.length = this.#openedCount = 0;
      if (!client.openGate()) continue;
      client.sendNotifications();
      if (performance.now() >= untilMs) return;
    }
  }
}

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
  isBehind = false;
  /** Whether a late round is between two slices. */
  #isPaused = false;
  readonly #endEvent = (): void => {
    this.#isScheduled = false;
    if (!this.isBehind && !this.#sendReplies()) this.#pause();
  };
  readonly #endTurn: () => void = () => this.end();

  constructor(ports: FlushRoundPorts) {
    this.#ports = ports;
  }

  /** Schedules a flush, for replies that were produced outside the connection's own read event. */
  add(client: FlushedClient): void {
    if (client.isDirty) return;
    client.isDirty = true;
    this.#clients.push(client);
    this.#schedule();
  }

  /** Like `add`, but the client is flushed before all others. */
  addFirst(client: NotifiedClient): void {
    this.#first.reported(client);
    this.#schedule();
  }

  /** Holds the client's next reply until all invalidations queued by the end of that reply have been sent. */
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
    if (this.isBehind) return;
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
    if (this.isBehind) return;
    this.isBehind = true;
    // If every round were late, subscribers would otherwise starve.
    if (this.#dueListeners === 0) this.#includeListeners();
    this.#ports.fellBehind();
  }

  #goOn(): void {
    this.#isPaused = false;
    if (!this.#sendReplies() || !this.#sendMessages()) return this.#pause();
    this.isBehind = false;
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
