import { expect, it } from "vitest";
import { OperationRate } from "../../../src/security/authorization/operation-rate.ts";

it.each([1, 3000])(
  "the ops-per-sec limit allows each of %i users an initial burst and then the configured rate",
  (users) => {
    const rate = new OperationRate();
    const taken = Array.from({ length: users }, () => 0);
    // Each user tries eight times a second, for five seconds.
    for (let nowMs = 0; nowMs <= 5000; nowMs += 125) {
      for (let id = 0; id < users; id++) {
        if (rate.take({ id, operationsPerSecondMax: 2 }, nowMs)) taken[id]++;
      }
    }
    expect([...new Set(taken)]).toEqual([2 + 5 * 2]);
  },
);

it("the ops-per-sec limit allows a burst of only one second's worth of commands, even after a long idle time", () => {
  const rate = new OperationRate();
  for (const nowMs of [0, 1500, 60_000]) {
    const answers = [1, 2, 3].map(() => rate.take({ id: 1, operationsPerSecondMax: 2 }, nowMs));
    expect(answers).toEqual([true, true, false]);
  }
});
