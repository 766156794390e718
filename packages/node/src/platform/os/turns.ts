/**
 * Gives long-running tasks one time slice per event loop iteration between them, so that many tasks block the loop no
 * longer than one does.
 */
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
