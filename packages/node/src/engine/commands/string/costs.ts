import type { Argv } from "../../resp/argv.ts";
import { COPY_NS } from "../costs.ts";
import type { Cost } from "../views/budget-view.ts";
import { STRING_BYTES_MAX } from "./value.ts";

/** A write that replies with the value of its key, or compares it. */
export const valueCost: Cost = (estimate) => {
  const bytes = estimate.valueBytes(1);
  estimate.work(bytes * COPY_NS);
  estimate.temporary(bytes);
};

/** The command extends the string of its key to about this length. */
export function growthCost(lengthOf: (argv: Argv) => number): Cost {
  return (estimate) => {
    const bytes = lengthOf(estimate.argv);
    const added = bytes - estimate.valueBytes(1);
    if (!(added > 0 && bytes <= STRING_BYTES_MAX)) return;
    estimate.work(added * COPY_NS);
    estimate.store(added);
    estimate.mayCopy(bytes - added);
    estimate.expect(1, { elements: 0, bytes });
  };
}

export const appendCost: Cost = (estimate) => estimate.mayCopy(estimate.valueBytes(1));

export const lcsCost: Cost = (estimate) => {
  const cells = (estimate.valueBytes(1) + 1) * (estimate.valueBytes(2) + 1);
  // LCS refuses larger inputs with Redis's own error.
  if (cells * 4 > STRING_BYTES_MAX) return;
  estimate.work(cells * 8);
  estimate.temporary(cells / 8 + (estimate.valueBytes(1) + estimate.valueBytes(2)) * 8);
};
