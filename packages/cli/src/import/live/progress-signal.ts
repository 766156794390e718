/** Lets the parts of an import wait for one another: for received bytes, for applied writes and for checked links. */
export class ProgressSignal {
  #step = Promise.withResolvers<void>();

  /** Resolves at the next `signal`. */
  get next(): Promise<void> {
    return this.#step.promise;
  }

  signal(): void {
    const step = this.#step;
    this.#step = Promise.withResolvers();
    step.resolve();
  }

  async until(isDone: () => boolean): Promise<void> {
    while (!isDone()) await this.next;
  }
}
