/** drand48, the generator that Redis gives to scripts, so that they get the same numbers everywhere. */
const MULTIPLIER = 0x5_de_ec_e6_6dn;
const INCREMENT = 11n;
const STATE_MASK = 2n ** 48n - 1n;
const SEED_LOW = 0x33_0en;
const LARGEST = 2 ** 31 - 1;

/** The seed of a Redis server that has just started. */
export const FIRST_SEED = 0x12_34_ab_cd;

export class ScriptRandom {
  #state = 0n;
  /** Null once the generator is seeded. */
  #draw: (() => number) | null = null;

  /** `draw` supplies the seed when the first number is needed. */
  begin(draw: () => number): void {
    this.#draw = draw;
  }

  seed(seed: number): void {
    this.#draw = null;
    this.#state = (BigInt(seed >>> 0) << 16n) | SEED_LOW;
  }

  /** Returns a number in [0, 1). */
  next(): number {
    if (this.#draw !== null) this.seed(this.#draw());
    this.#state = (this.#state * MULTIPLIER + INCREMENT) & STATE_MASK;
    return (Number(this.#state >> 17n) % LARGEST) / LARGEST;
  }
}
