/** Keys that have changed and are to be looked at, each once, in the order in which they were heard of. */
export class WaitingKeys {
  #keys = new Set<string>();
  /** Goes on where it was: to begin anew would pass by all that was taken before. Never at its end, where it would stay. */
  #next: Iterator<string> = this.#keys.values();
  #heard = 0;

  get count(): number {
    return this.#keys.size;
  }

  /** How many were ever added. */
  get heard(): number {
    return this.#heard;
  }

  /** How many of those are looked at. */
  get taken(): number {
    return this.#heard - this.#keys.size;
  }

  add(key: string): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.#heard++;
  }

  /** Null: none waits. */
  take(): string | null {
    if (this.#keys.size === 0) return null;
    const key = this.#next.next().value as string;
    if (this.#keys.size === 1) this.clear();
    else this.#keys.delete(key);
    return key;
  }

  /** With a new Set, for the reason in `engine/state-machine/releasing-map.ts`. */
  clear(): void {
    this.#keys = new Set();
    this.#next = this.#keys.values();
  }
}
