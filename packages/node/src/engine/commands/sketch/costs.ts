import type { Argv } from "../../resp/argv.ts";
import { COPY_NS } from "../costs.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { SKETCH_BYTES_MAX } from "./sketch-value.ts";

/** The command creates a structure of about this size, unless its key exists. */
export function creationCost(bytesOf: (argv: Argv) => number): Cost {
  return (estimate) => {
    if (estimate.find(1) !== 0) return;
    const bytes = Math.min(bytesOf(estimate.argv), SKETCH_BYTES_MAX);
    estimate.work(20_000 + bytes * COPY_NS);
    estimate.store(bytes);
  };
}

/** The first chunk describes a filter of any size. */
export const loadChunkCost: Cost = creationCost(() => SKETCH_BYTES_MAX);

/** Charges for hashing every argument after the key once per row. */
export function addHashing(estimate: Estimate, rows: number): void {
  const { count, starts, ends } = estimate.argv;
  estimate.work(rows * ((count - 2) * 40 + ends[count - 1] - starts[2]));
}
