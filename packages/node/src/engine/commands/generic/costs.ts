import { ValueType } from "@ferrite/storage";
import { addScan, COPY_NS, READ_NS } from "../costs.ts";
import type { Cost } from "../views/budget-view.ts";
import { parseSortOptions } from "./sort-options.ts";

/** The work per key of a walk over the whole keyspace. */
const KEY_NS = 100;
const SORT_NS = 1500;
const LOOKUP_NS = 600;

export const copyCost: Cost = (estimate) => {
  const size = estimate.size(1);
  estimate.work(size.bytes * (size.elements === 0 ? COPY_NS : READ_NS));
  estimate.store(size.bytes);
  estimate.expect(2, size);
};

/** The entry is copied, while the pages of a large collection stay where they are. */
export const moveCost: Cost = (estimate) => {
  const bytes = estimate.valueBytes(1);
  estimate.work(bytes * COPY_NS);
  estimate.mayCopy(bytes);
};

export const keysCost: Cost = (estimate) => estimate.work(estimate.keyspace.size * KEY_NS);

export const scanCost: Cost = (estimate) => addScan(estimate, estimate.keyspace.size, 2);

/** RANDOMKEY has to skip the keys of other databases. */
export const randomKeyCost: Cost = (estimate) => {
  const { keyspace } = estimate;
  const own = keyspace.sizeOf(keyspace.database);
  if (own > 0) estimate.work((keyspace.size / own) * KEY_NS);
};

/** The cost of sampling the size of the key at argument `index`. A stream takes another sample per consumer group. */
export function measuringCost(index: number): Cost {
  return (estimate) => {
    const { streams } = estimate.keyspace;
    const ref = estimate.find(index, ValueType.Stream);
    if (ref !== 0) streams.open(ref);
    estimate.work(4000 * (1 + (ref === 0 ? 0 : streams.head.groups.count)));
  };
}

/** The values that BY and GET name are charged when they are found. */
export const sortCost: Cost = (estimate) => {
  const { argv } = estimate;
  const options = parseSortOptions(argv, true);
  if (typeof options === "string") return;
  const { elements, bytes } = estimate.size(1);
  if (elements === 0) return;
  const { by, count, gets, destination } = options;
  const results = count < 0 ? elements : Math.min(count, elements);
  const named = (by === null ? 0 : elements) + (gets.length === 0 ? 0 : results);
  const lookups = (by === null ? 0 : elements) + results * gets.length;
  // Each lookup builds a key from an element and a pattern.
  const keyBytes = named * (argv.ends[argv.count - 1] - argv.starts[1]) + bytes * gets.length;
  estimate.work(
    elements * SORT_NS + bytes * 4 * READ_NS + lookups * LOOKUP_NS + keyBytes * READ_NS,
  );
  estimate.temporary(elements * 48 + bytes * 2 + argv.count * 128);
  if (destination === 0 || gets.length > 0) return;
  const size = { elements: results, bytes: (bytes * results) / elements };
  estimate.temporary(size.bytes * 2);
  estimate.store(size.bytes);
  estimate.expect(destination, size);
};
