/**
 * Invalidations must leave before any later reply, on whichever socket. A client that receives both has them in one stream, whose order
 * must be kept. So its replies are queued behind a gate (|), which opens after the earlier invalidations ("told") were sent:
 *
 *   one      told a | +OK, told b, new b, told c       first what is before the gates,
 *   other    told a, told b | +OK, told c, new c       then gate after gate, as they were closed
 */

export interface NotifiedClient {
  /** Sends the output before the first gate. It processes no requests, because another client's command may be running. */
  sendNotifications(): void;
  /** Holds back all further replies. */
  closeGate(): void;
  /** Opens the oldest gate. Returns true if an invalidation may have been waiting behind it. */
  openGate(): boolean;
}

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
