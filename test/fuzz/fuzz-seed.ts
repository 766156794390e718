/**
 * The seed of a fuzz run. It is printed, and FUZZ_SEED repeats a run. With CI set it is fixed, so that a commit always
 * gets the same result.
 */
import { Prng } from "../compat/prng.ts";

const SEED_MAX = 2 ** 32;
const CI_SEED = 20_261_224;

export const fuzzSeed: number = Number(
  process.env["FUZZ_SEED"] ??
    (process.env["CI"] === undefined ? Math.floor(Math.random() * SEED_MAX) : CI_SEED),
);
/** FUZZ_FACTOR=10 runs ten times as much. */
const factor = Number(process.env["FUZZ_FACTOR"] ?? 1);

export function rounds(count: number): number {
  return Math.ceil(count * factor);
}

/** Prints the seed, so that a failure can be repeated. */
export function announceSeed(what: string): void {
  process.stdout.write(`    ${what}: FUZZ_SEED=${fuzzSeed}\n`);
}

/** Each round has its own generator, so that it can be repeated alone. */
export function roundRandom(round: number): Prng {
  return new Prng((fuzzSeed + Math.imul(round, 0x9e37_79b1)) >>> 0);
}

/** Identifies a round and its seed in messages. */
export function roundName(round: number): string {
  return `round ${round} of FUZZ_SEED=${fuzzSeed}`;
}
