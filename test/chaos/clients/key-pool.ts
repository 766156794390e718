/**
 * Keys that several clients share, each for a limited number of uses. An operation with an unknown outcome stays
 * pending while its key is in use, and each one enlarges the checker's search.
 */
import type { Prng } from "../../sim/world/prng.ts";

export class KeyPool {
  readonly #prefix: string;
  readonly #usesMax: number;
  readonly #keys: { name: string; uses: number }[];
  #made = 0;

  constructor(prefix: string, options: { readonly keys: number; readonly usesMax: number }) {
    this.#prefix = prefix;
    this.#usesMax = options.usesMax;
    this.#keys = Array.from({ length: options.keys }, () => this.#fresh());
  }

  next(random: Prng): string {
    const at = random.between(0, this.#keys.length);
    if (this.#keys[at].uses === this.#usesMax) this.#keys[at] = this.#fresh();
    this.#keys[at].uses++;
    return this.#keys[at].name;
  }

  #fresh(): { name: string; uses: number } {
    return { name: `${this.#prefix}:${this.#made++}`, uses: 0 };
  }
}
