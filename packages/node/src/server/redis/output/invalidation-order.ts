/**
 * Invalidations leave before the answers that were made behind them, on whichever socket. That is easy for clients that are only told, or
 * only answered. One that is both has them in one stream, whose order has to stay; so its answers begin behind a gate:
 *
 *   one      told a | +OK, told b, new b, told c       first what is before the gates,
 *   other    told a, told b | +OK, told c, new c       then gate after gate, as they were closed
 */

export interface ToldClient {
  /** Sends up to its first gate. A command of somebody else may be running: the client takes none of its own requests. */
  sendTold(): void;
  /** What it is answered from now on waits. */
  closeGate(): void;
  /** The oldest. True: something that it was told may have waited there. */
  openGate(): boolean;
}

export class InvalidationOrder {
  readonly #told = new Set<ToldClient>();
  /** An entry for each gate; those before `#openedCount` are open. */
  readonly #gated: ToldClient[] = [];
  #openedCount = 0;

  /** Anybody may be sent anything. */
  get isEmpty(): boolean {
    return this.#told.size === 0 && this.#gated.length === 0;
  }

  told(client: ToldClient): void {
    this.#told.add(client);
  }

  /** A client that may be told something is answered next. Answers in a row share a gate, so a pipeline costs no more writes. */
  answers(client: ToldClient): void {
    if (this.#gated.at(-1) === client) return;
    this.#gated.push(client);
    client.closeGate();
  }

  /** Writes to one client at least, and to more until `untilMs` of `performance.now`. */
  send(untilMs: number): void {
    for (const client of this.#told) {
      // Before: it may be added again.
      this.#told.delete(client);
      client.sendTold();
      if (performance.now() >= untilMs) return;
    }
    const gated = this.#gated;
    while (gated.length > 0) {
      const client = gated[this.#openedCount++];
      if (this.#openedCount === gated.length) gated.length = this.#openedCount = 0;
      if (!client.openGate()) continue;
      client.sendTold();
      if (performance.now() >= untilMs) return;
    }
  }
}
