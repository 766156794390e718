/** The generator that Redis gives to scripts: drand48, so that they get the same numbers everywhere. */
const MULTIPLIER = 0x5_de_ec_e6_6dn;
const INCREMENT = 11n;
const STATE_MASK = 2n ** 48n - 1n;
const SEED_LOW = 0x33_0en;
const LARGEST = 2 ** 31 - 1;

/** That of a server that has just started. */
export const FIRST_SEED = 0x12_34_ab_cd;

export class ScriptRandom {
  #state = 0n;
  /** Null once there is a seed. */
  #draw: (() => number) | null = null;

  /** `draw` gives the seed when the first number is wanted. */
  begin(draw: () => number): void {
    this.#draw = draw;
  }

  seed(seed: number): void {
    this.#draw = null;
    this.#state = (BigInt(seed >>> 0) << 16n) | SEED_LOW;
  }

  /** From 0 to below 1. */
  next(): number {
    if (this.#draw !== null) this.seed(this.#draw());
    this.#state = (this.#state * MULTIPLIER + INCREMENT) & STATE_MASK;
    return (Number(this.#state >> 17n) % LARGEST) / LARGEST;
  }
}
