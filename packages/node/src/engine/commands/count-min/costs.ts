import { ValueType } from "@ferrite/storage";
import { endOfKeys, integerAt } from "../costs.ts";
import { addHashing, creationCost } from "../sketch/costs.ts";
import { readNumber } from "../sketch/options.ts";
import type { Cost } from "../views/budget-view.ts";
import { CountMinSketch } from "./count-min-sketch.ts";

export const countMinCost: Cost = (estimate) => {
  const ref = estimate.find(1, ValueType.CountMin);
  if (ref !== 0) addHashing(estimate, CountMinSketch.at(estimate.keyspace, ref).depth);
};

export const countMinMergeCost: Cost = (estimate) =>
  estimate.work(estimate.valueBytes(1) * (endOfKeys(estimate.argv, 2) - 2) * 8);

export const dimensionsCost: Cost = creationCost(
  (argv) => integerAt(argv, 2) * integerAt(argv, 3) * 4,
);

export const probabilityCost: Cost = creationCost((argv) => {
  let depth = 0;
  for (let chance = readNumber(argv, 3); chance > 0 && chance < 1; chance *= 2) depth++;
  return (2 / readNumber(argv, 2)) * depth * 4;
});
