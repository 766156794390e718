/**
 * Cost estimates that commands of several families share. A `Cost` predicts a request's work (nominal nanoseconds) and
 * temporary memory (bytes) before it runs; see `views/budget-view.ts`.
 */
import type { Argv } from "../resp/argv.ts";
import type { Cost, Estimate } from "./views/budget-view.ts";
import { REPEATED_DRAWS_MAX } from "./random-ranks.ts";
import type { KeyContext } from "./command.ts";
import { integerAt } from "./arguments/integer.ts";

/** For each byte that is copied into new memory. */
export const COPY_NS = 1;
/** For each byte that is hashed, compared or decoded. */
export const READ_NS = 3;
/** For each element that is read in order and sent. */
export const WALK_NS = 150;
/** For each element that is looked up, inserted or removed in a large collection. */
export const SEEK_NS = 1500;

/** A reply buffer doubles as it grows, and its earlier sizes are garbage. */
const REPLY_COPIES = 2;
/** Replies with fewer elements are not worth measuring. */
const MEASURED_ELEMENTS_MIN = 16;
const SCAN_COUNT_DEFAULT = 10;
const SCAN_NS = 400;

/** Adds nothing to the fixed amount that every request is charged. The reply of a read is metered while it is written. */
export const basicCost: Cost = () => undefined;

export function costPerArgument(ns: number): Cost {
  return (estimate) => estimate.work((estimate.argv.count - 2) * ns);
}

/** Each argument names an element of a collection that may be large. */
export const seekCost: Cost = costPerArgument(SEEK_NS / 2);

/** The command visits every element of its key. */
export function costPerElement(ns: number): Cost {
  return (estimate) => estimate.work(estimate.length(1) * ns);
}

/** The largest integer that follows the word `name`, from argument `first` on; 0 if there is none. */
export function largestOption(argv: Argv, name: string, first: number): number {
  let largest = 0;
  for (let index = first; index + 1 < argv.count; index++) {
    if (argv.isWord(index, name)) largest = Math.max(largest, integerAt(argv, index + 1) || 0);
  }
  return largest;
}

/** Returns the index after the last key, where argument `index` is the number of keys. */
export function endOfKeys(argv: Argv, index: number): number {
  return Math.min(index + 1 + (integerAt(argv, index) || 0), argv.count);
}

/**
 * Charges a write's reply of `count` elements up front. Only the client's node builds the reply, so metering it as it
 * is written would charge the nodes differently.
 */
function addReply(estimate: Estimate, index: number, count: number): void {
  const ref = count >= MEASURED_ELEMENTS_MIN ? estimate.find(index) : 0;
  if (ref === 0) return;
  const bytes =
    (estimate.keyspace.entryBytes(ref, true) * count) / (estimate.length(index) || Infinity);
  estimate.work(bytes * READ_NS);
  estimate.temporary((bytes + count * 16) * REPLY_COPIES);
}

function addPop(estimate: Estimate, index: number, wanted: number, nsEach: number): void {
  const count = Math.min(wanted, estimate.length(index));
  estimate.work(count * nsEach);
  addReply(estimate, index, count);
}

/** The command moves as many elements from the key at argument 1 as its COUNT or EXACTLY says. */
export function moveManyCost(nsEach: number): Cost {
  return (estimate) => {
    const counts = ["COUNT", "EXACTLY"].map((word) => largestOption(estimate.argv, word, 3));
    addPop(estimate, 1, Math.max(1, ...counts), nsEach);
  };
}

/** `key [count]` */
export function popCost(nsEach: number): Cost {
  return (estimate) => {
    if (estimate.argv.count > 2) addPop(estimate, 1, integerAt(estimate.argv, 2), nsEach);
  };
}

/** `numkeys key [key ...] side [COUNT count]`, beginning at argument `first`. */
export function multiPopCost(first: number, nsEach: number): Cost {
  return (estimate) => {
    const { argv } = estimate;
    const end = endOfKeys(argv, first);
    for (let index = first + 1; index < end; index++) {
      if (estimate.length(index) === 0) continue;
      addPop(estimate, index, largestOption(argv, "COUNT", end), nsEach);
      return;
    }
  };
}

/** `key [count]`, where a negative count may draw an element more than once. */
export const drawCost: Cost = (estimate) => {
  const wanted = integerAt(estimate.argv, 2);
  if (!(wanted >= -REPEATED_DRAWS_MAX)) return;
  const count = wanted < 0 ? -wanted : Math.min(wanted, estimate.length(1));
  estimate.work(count * SEEK_NS);
  estimate.temporary(count * 32);
};

/** One call of a scan over `length` elements, whose options begin at argument `first`. */
export function addScan(estimate: Estimate, length: number, first: number): void {
  const count = Math.min(
    largestOption(estimate.argv, "COUNT", first) || SCAN_COUNT_DEFAULT,
    length,
  );
  estimate.work(count * SCAN_NS);
  estimate.temporary(count * 24);
}

export const collectionScanCost: Cost = (estimate) => addScan(estimate, estimate.length(1), 3);

/** Returns a function that charges for a payload's compressed string before it is decompressed. */
export function unpackingCharge({ budget }: KeyContext): (length: number) => void {
  return (length) => budget?.require(length * 2 * READ_NS, length);
}

/** A script gets copies of its arguments, and is charged for everything else as it runs. */
export const scriptCost: Cost = (estimate) => {
  const { count, starts, ends } = estimate.argv;
  estimate.work(2000);
  estimate.temporary(ends[count - 1] - starts[0]);
};

/** Each key is a HyperLogLog whose 16,384 registers are read. */
export const registersCost: Cost = (estimate) => estimate.work(estimate.argv.count * 40_000);

/**
 * A flush is charged only inside a script or transaction (`isShared`). On its own it must never be refused, because it
 * is the remedy for too much data.
 */
export const flushCost: Cost = (estimate) => {
  const { keyspace, isShared } = estimate;
  const otherKeys = keyspace.size - keyspace.sizeOf(keyspace.database);
  if (isShared) estimate.work(250_000 + otherKeys * WALK_NS);
};

/** A read of a cold value that may block, which is about one random read from an SSD. */
export const COLD_READ_NS = 100_000;

/** `COLD_READ_NS` for a value of any length. This assumes 500 MB/s. */
export function coldReadNs(lengthBytes: number): number {
  return COLD_READ_NS + 2 * lengthBytes;
}
