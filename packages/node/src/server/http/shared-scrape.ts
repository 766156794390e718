/**
 * Metrics are open to everybody, and gathering them costs as much as a hundred other requests. So all who ask meanwhile share the next
 * gathering, which none of them sees begun before it has asked, and that takes only a part of the node's time.
 */
import { setTimeout as pause } from "node:timers/promises";
import { HTTP_LIMITS } from "./limits.ts";

export class SharedScrape {
  readonly #read: () => Promise<string>;
  #next: Promise<Buffer> | null = null;
  /** Over when the last gathering is, and the rest behind it. */
  #rested: Promise<unknown> = Promise.resolve();

  constructor(read: () => Promise<string>) {
    this.#read = read;
  }

  text(): Promise<Buffer> {
    this.#next ??= this.#rested.then(() => this.#gather());
    return this.#next;
  }

  async #gather(): Promise<Buffer> {
    this.#next = null;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#rested = promise;
    try {
      return Buffer.from(await this.#read());
    } finally {
      resolve(pause(HTTP_LIMITS.scrapeRestMs));
    }
  }
}
