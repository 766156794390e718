/** Which datagrams of one sender have been taken: none is taken twice, however it came again. */
import { REPLAY_WINDOW } from "./limits.ts";

export class ReplayWindow {
  /** At counter % REPLAY_WINDOW the last counter that was taken there. */
  readonly #taken = new Float64Array(REPLAY_WINDOW).fill(-1);
  #newest = -1;

  /** Older than the window counts as taken: nobody can tell any more. */
  isNew(counter: number): boolean {
    return (
      counter > this.#newest - REPLAY_WINDOW && this.#taken[counter % REPLAY_WINDOW] !== counter
    );
  }

  /** Only for what was found to be genuine, or anybody could move the window. */
  take(counter: number): void {
    this.#taken[counter % REPLAY_WINDOW] = counter;
    this.#newest = Math.max(this.#newest, counter);
  }
}
