import { ValueType } from "@ferrite/storage";
import { largestOption } from "../costs.ts";
import { integerAt } from "../arguments/integer.ts";
import { creationCost } from "../sketch/costs.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { CuckooFilter, PARTS_MAX } from "./cuckoo-filter.ts";

function filterOf(estimate: Estimate): CuckooFilter | null {
  const ref = estimate.find(1, ValueType.Cuckoo);
  return ref === 0 ? null : CuckooFilter.at(estimate.keyspace, ref);
}

function bucketNs(filter: CuckooFilter | null): number {
  return 30 + 2 * (filter?.settings.bucketSize ?? 2);
}

export const cuckooLookupCost: Cost = (estimate) => {
  const filter = filterOf(estimate);
  estimate.work((estimate.argv.count - 2) * 2 * (filter?.partCount ?? 0) * bucketNs(filter));
};

/** The number of buckets is rounded up to a power of two. */
export const cuckooReserveCost: Cost = creationCost((argv) => 2 * integerAt(argv, 2));

const insertCreationCost = creationCost((argv) => 2 * largestOption(argv, "CAPACITY", 2));

/** In a full filter, each item tries every part and then displaces others until it gives up. */
export const cuckooInsertCost: Cost = (estimate) => {
  insertCreationCost(estimate);
  const filter = filterOf(estimate);
  const buckets = 2 * PARTS_MAX + (filter?.settings.iterations ?? 0);
  estimate.work((estimate.argv.count - 2) * buckets * bucketNs(filter));
};

export const cuckooDeleteCost: Cost = (estimate) => {
  cuckooLookupCost(estimate);
  const filter = filterOf(estimate);
  if (filter?.compactsOnDelete !== true) return;
  estimate.work(
    filter.slotBytes * 4 + Math.min(filter.items, filter.slotBytes) * 2 * bucketNs(filter),
  );
};
