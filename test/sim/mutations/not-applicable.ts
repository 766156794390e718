/** Known bugs that have no mutation, each with the reason. */
export const NOT_APPLICABLE: ReadonlyMap<string, string> = new Map([
  ["R33", "mutual exclusion without a fencing token is not guaranteed"],
  [
    "R53",
    "addresses are not simulated; real nodes that all change address are tested in `test/e2e/peers/joining-node.test.ts`",
  ],
]);
