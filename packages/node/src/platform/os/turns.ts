/** Those who have much to do get a slice of time each, one in a turn of the event loop: many do not hold it up longer than one. */
import type { EventLoop } from "./event-loop.ts";

export class Turns {
  readonly #loop: EventLoop;
  readonly #waiting: (() => void)[] = [];
  #isPlanned = false;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#plan();
    });
  }

  #plan(): void {
    if (this.#isPlanned || this.#waiting.length === 0) return;
    this.#isPlanned = true;
    this.#loop.soon(() => {
      this.#isPlanned = false;
      this.#waiting.shift()?.();
      this.#plan();
    });
  }
}
