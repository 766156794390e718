/** Known bugs that have no mutation, each with the reason. */
export const NOT_APPLICABLE: ReadonlyMap<string, string> = new Map([
  ["R33", "no locks are promised, so none without a fencing token"],
  [
    "R53",
    "addresses are not simulated; real nodes that all move at once: `test/e2e/peers/joining-node.test.ts`",
  ],
]);
