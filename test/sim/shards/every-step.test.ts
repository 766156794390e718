import { expect, it } from "vitest";
import { MOVE_FAULTS } from "./move-faults.ts";
import { simulateMove } from "./move-run.ts";

it.each(MOVE_FAULTS.map((fault, seed) => ({ ...fault, seed })))(
  "a slot move under load ends correctly after the fault '$fault' when the move's step '$step' is $moment (seed $seed)",
  ({ seed }) => {
    expect(simulateMove(seed)).toEqual([]);
  },
);
