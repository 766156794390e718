/** A fault that repeats a step from its beginning to its end. */
import type { AimedFault } from "./fault.ts";

export class Repetition {
  readonly #step: () => Promise<void>;
  #stopping = false;
  #ended: Promise<void> = Promise.resolve();

  /** `step` runs again as soon as it resolves, so it must include a pause. */
  static of(step: () => Promise<void>): Pick<AimedFault, "begin" | "end"> {
    const repetition = new Repetition(step);
    return { begin: () => repetition.#begin(), end: () => repetition.#end() };
  }

  private constructor(step: () => Promise<void>) {
    this.#step = step;
  }

  #begin(): Promise<void> {
    this.#ended = this.#run();
    return Promise.resolve();
  }

  /** Waits for the current step to finish. */
  async #end(): Promise<void> {
    this.#stopping = true;
    await this.#ended;
  }

  async #run(): Promise<void> {
    while (!this.#stopping) await this.#step();
  }
}
