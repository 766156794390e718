/**
 * How much work a test does. `npm run test:long` sets `TEST_TIER=long` and runs every test file
 * that imports this module or fast-check again.
 */
const isFull = process.env["TEST_TIER"] === "long";

/** A test runs this many times more often at full depth. */
const RUNS_FACTOR = 5;
const QUICK_RUNS_MIN = 2;

/** Chooses a size, a count or a list of cases by the depth. */
export function atDepth<Value>(quick: Value, full: Value): Value {
  return isFull ? full : quick;
}

/** The number of runs or seeds for a test that has `full` of them at full depth. */
export function scaled(full: number): number {
  return atDepth(Math.min(full, Math.max(QUICK_RUNS_MIN, Math.ceil(full / RUNS_FACTOR))), full);
}
