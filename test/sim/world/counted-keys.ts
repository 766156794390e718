/** The clients' counters: a string and a hash field. */
export interface CounterType {
  readonly increment: readonly string[];
  readonly read: readonly string[];
}

export const COUNTERS: ReadonlyMap<string, CounterType> = new Map([
  ["n0", { increment: ["INCR", "n0"], read: ["GET", "n0"] }],
  ["hash", { increment: ["HINCRBY", "hash", "n", "1"], read: ["HGET", "hash", "n"] }],
]);
