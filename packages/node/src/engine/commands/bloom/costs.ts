import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { largestOption } from "../costs.ts";
import { integerAt } from "../arguments/integer.ts";
import { creationCost } from "../sketch/costs.ts";
import { readNumber } from "../sketch/options.ts";
import type { Cost } from "../views/budget-view.ts";
import { bitsPerItem, BloomFilter, PARTS_MAX } from "./bloom-filter.ts";

function filterBytes(capacity: number, errorRate: number): number {
  return errorRate > 0 && errorRate < 1 ? (capacity * (2 + bitsPerItem(errorRate))) / 8 : 0;
}

function lowestErrorRate(argv: Argv): number {
  let lowest = 0.01;
  for (let index = 2; index + 1 < argv.count && !argv.isWord(index, "ITEMS"); index++) {
    if (argv.isWord(index, "ERROR")) lowest = Math.min(lowest, readNumber(argv, index + 1));
  }
  return lowest;
}

/** Every item is looked up in every part, including parts that this command adds. */
export const bloomCost: Cost = (estimate) => {
  const { argv, keyspace } = estimate;
  const items = argv.count - 1;
  const ref = estimate.find(1, ValueType.Bloom);
  if (ref === 0) return estimate.work(items * 1500);
  const { parts, expansion, isFixed } = BloomFilter.at(keyspace, ref);
  const { hashes, capacity } = parts.at(-1)!;
  const added = expansion === 1 && !isFixed ? Math.min(items / capacity, PARTS_MAX) : 0;
  return estimate.work(items * ((parts.length + added) * 100 + hashes * 30));
};

export const bloomReserveCost: Cost = creationCost((argv) =>
  filterBytes(integerAt(argv, 3), readNumber(argv, 2)),
);

const insertCreationCost = creationCost((argv) =>
  filterBytes(largestOption(argv, "CAPACITY", 2), lowestErrorRate(argv)),
);

export const bloomInsertCost: Cost = (estimate) => {
  const { argv } = estimate;
  insertCreationCost(estimate);
  bloomCost(estimate);
  if (estimate.find(1) !== 0) return;
  // The options of a new filter decide how many hashes and parts it has.
  const capacity = largestOption(argv, "CAPACITY", 2) || 100;
  const parts =
    largestOption(argv, "EXPANSION", 2) === 1 ? Math.min(argv.count / capacity, PARTS_MAX) : 0;
  estimate.work(argv.count * (parts * 100 + filterBytes(8, lowestErrorRate(argv)) * 30));
};
