/** Waits for conditions on clients without polling. They are rechecked whenever a client reports progress. */

const TIMEOUT_MS = 150_000;

export class Progress {
  readonly #waiters = new Set<() => void>();

  changed(): void {
    for (const waiter of this.#waiters) waiter();
  }

  /** Waits until the condition holds for all clients. On a timeout, it rejects with the names of the clients that do not meet it. */
  until<Client extends { readonly name: string }>(
    what: string,
    clients: readonly Client[],
    condition: (client: Client) => boolean,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        if (!clients.every(condition)) return;
        clearTimeout(timer);
        this.#waiters.delete(look);
        resolve();
      };
      const timer = setTimeout(() => {
        this.#waiters.delete(look);
        const missing = clients.filter((client) => !condition(client)).map(({ name }) => name);
        reject(
          new Error(`waited ${TIMEOUT_MS} ms in vain: ${what}; missing: ${missing.join(", ")}`),
        );
      }, TIMEOUT_MS);
      this.#waiters.add(look);
      look();
    });
  }
}
