/**
 * Clients with something to send. The replica ends a round after each apply, so that all replies of a commit leave in one socket
 * write per client; what is made outside of one is sent at the end of this turn of the event loop.
 *
 * Who listens to a channel is not sent what others say in each turn, but once for all that have come at a time: with 50 clients that
 * publish and 100 that listen that is a write for some dozens of messages.
 */

export interface FlushedClient {
  /** In the list already. */
  isDirty: boolean;
  /** The same of the list of listeners. */
  isListed: boolean;
  flush(): void;
  /** Only sends what it has been told. A command of somebody else may be running: the client takes none of its own requests. */
  sendTold(): void;
}

export interface FlushRoundPorts {
  /** Runs something when all events of this turn are through. */
  defer(run: () => void): void;
  /** Runs something once all that has come by now was taken in. */
  later(run: () => void): void;
  /** More may have to be sent first; it is added now. */
  beforeFirst(): void;
  /** All who listen have been written to. */
  afterListeners(tookMs: number): void;
}

export class FlushRound {
  readonly #clients: FlushedClient[] = [];
  readonly #listeners: FlushedClient[] = [];
  /** They are sent what the others must not be seen to know before them. */
  readonly #first = new Set<FlushedClient>();
  readonly #ports: FlushRoundPorts;
  #isScheduled = false;
  readonly #endEvent: () => void = () => this.#end();
  readonly #endTurn: () => void = () => this.end();

  constructor(ports: FlushRoundPorts) {
    this.#ports = ports;
  }

  add(client: FlushedClient): void {
    if (client.isDirty) return;
    client.isDirty = true;
    this.#clients.push(client);
    this.#schedule();
  }

  addFirst(client: FlushedClient): void {
    this.#first.add(client);
    this.#schedule();
  }

  /** It hears what many do, and may hear more soon. */
  addListener(client: FlushedClient): void {
    if (client.isListed) return;
    client.isListed = true;
    if (this.#listeners.push(client) === 1) this.#ports.later(this.#endTurn);
  }

  endFirst(): void {
    this.#ports.beforeFirst();
    for (const client of this.#first) {
      // Before: it may be added again.
      this.#first.delete(client);
      client.sendTold();
    }
  }

  /** Sends what they have, one socket write per client. */
  end(): void {
    this.#end();
    const listeners = this.#listeners;
    if (listeners.length === 0) return;
    const beganMs = performance.now();
    for (const client of listeners) {
      client.isListed = false;
      client.flush();
    }
    listeners.length = 0;
    this.#ports.afterListeners(performance.now() - beganMs);
  }

  #end(): void {
    this.#isScheduled = false;
    this.endFirst();
    const clients = this.#clients;
    // Settling one may add others; they are appended and visited too.
    for (let index = 0; index < clients.length; index++) clients[index].flush();
    if (clients.length > 0) clients.length = 0;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // In case nobody calls `end`.
    this.#ports.defer(this.#endEvent);
  }
}
