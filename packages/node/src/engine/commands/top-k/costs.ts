import { ValueType } from "@ferrite/storage";
import { integerAt } from "../costs.ts";
import { addHashing, creationCost } from "../sketch/costs.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { TopK, type TopKSettings } from "./top-k.ts";

function settingsOf(estimate: Estimate): TopKSettings | null {
  const ref = estimate.find(1, ValueType.TopK);
  return ref === 0 ? null : TopK.at(estimate.keyspace, ref).settings;
}

export const topKCost: Cost = (estimate) => {
  const settings = settingsOf(estimate);
  if (settings === null) return;
  const { argv } = estimate;
  const { k, width, depth } = settings;
  addHashing(estimate, 2 * depth + 8);
  // Each item is searched in the heap. Replacing another one moves the stored items.
  const storedBytes = estimate.valueBytes(1) - width * depth * 8;
  const addedBytes = (argv.ends[argv.count - 1] - argv.starts[2]) * Math.min(k / argv.count, 1);
  estimate.work((argv.count - 2) * (k * 3 + (storedBytes + addedBytes) / 16));
};

export const topKIncrementCost: Cost = (estimate) => {
  topKCost(estimate);
  const settings = settingsOf(estimate);
  if (settings === null) return;
  const { argv } = estimate;
  // A counter above this is very unlikely to decay at all.
  const decaysMax = Math.min(8 / (1 - settings.decay), 100_000);
  for (let index = 3; index < argv.count; index += 2) {
    estimate.work(Math.min(integerAt(argv, index), decaysMax) * settings.depth * 100);
  }
};

export const topKListCost: Cost = (estimate) => {
  const k = settingsOf(estimate)?.k ?? 0;
  estimate.work(k * 600);
  estimate.temporary(k * 160);
};

export const topKReserveCost: Cost = creationCost(
  (argv) => integerAt(argv, 2) * 16 + (integerAt(argv, 3) * integerAt(argv, 4) * 8 || 0),
);
