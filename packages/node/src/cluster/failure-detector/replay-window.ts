/** A sliding window that rejects replayed datagrams from one sender. */
import { REPLAY_WINDOW } from "./limits.ts";

export class ReplayWindow {
  /** The last accepted counter for each value of `counter % REPLAY_WINDOW`. */
  readonly #taken = new Float64Array(REPLAY_WINDOW).fill(-1);
  #newest = -1;

  /** A counter older than the window is rejected, because it can no longer be checked. */
  isNew(counter: number): boolean {
    return (
      counter > this.#newest - REPLAY_WINDOW && this.#taken[counter % REPLAY_WINDOW] !== counter
    );
  }

  /** Call this only for an authenticated datagram, or an attacker could advance the window. */
  take(counter: number): void {
    this.#taken[counter % REPLAY_WINDOW] = counter;
    this.#newest = Math.max(this.#newest, counter);
  }
}
