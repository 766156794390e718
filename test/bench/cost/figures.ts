/** The committed cost figures, and when a measurement exceeds them. */
import { join } from "node:path";
import type { Cost } from "./callgrind.ts";

export interface Figures {
  /** The runtime on which the figures were recorded. The counts depend on V8's version and on the instruction set. */
  readonly runtime: string;
  readonly workloads: Record<string, Cost | undefined>;
}

export const FIGURES_FILE: string = join(import.meta.dirname, "figures.json");
const RISE_MAX = 0.03;

/** Returns one message for each figure that has risen by more than `RISE_MAX`. */
export function rises(recorded: Cost | undefined, measured: Cost): string[] {
  if (recorded === undefined) return ["no figures are recorded"];
  return (["instructions", "allocatedBytes"] as const)
    .filter((figure) => measured[figure] > recorded[figure] * (1 + RISE_MAX))
    .map((figure) => `${figure} rose from ${recorded[figure]} to ${measured[figure]}`);
}
