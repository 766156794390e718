/** Seeded random vectors in clusters, like embeddings of related questions. */

export class RandomVectors {
  readonly #dimensions: number;
  readonly #crowds: readonly Float32Array[];
  #state: number;

  constructor(dimensions: number, crowdCount: number, seed: number) {
    this.#dimensions = dimensions;
    this.#state = seed;
    this.#crowds = Array.from({ length: crowdCount }, () => this.#spread());
  }

  /** `apart` is the distance from the cluster's centre, relative to the centre's length. */
  next(apart: number = 0.6): Float32Array {
    const crowd = this.#crowds[Math.floor(this.#number() * this.#crowds.length)];
    const own = this.#spread();
    return crowd.map((number, place) => number + apart * own[place]);
  }

  #spread(): Float32Array {
    return Float32Array.from(
      { length: this.#dimensions },
      () => this.#number() + this.#number() + this.#number() - 1.5,
    );
  }

  /** Returns a number from 0 to 1, using the mulberry32 generator. */
  #number(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }
}
