/** The reducers of GROUPBY. No result depends on the order in which rows are added or the states of shards are merged. */
import { Buffer } from "node:buffer";
import type { Reduction, SortKey } from "../../../engine/search/aggregate/plan.ts";
import { murmurHash2 } from "../../../engine/commands/algorithms/murmur-hash.ts";
import { BestItems, type Order } from "./best-items.ts";
import { ExactSum } from "./exact-sum.ts";
import type { Identities, Identity } from "./identities.ts";
import type { Meter } from "./meter.ts";
import {
  bytesOf,
  compareSortValues,
  compareValues,
  elementsOf,
  numberIn,
  sentList,
  sentNumber,
  VALUE_BYTES,
  type Row,
  type Value,
} from "./values.ts";

/** The cost of adding a number that needs BigInt arithmetic. */
const EXACT_ADDITION_NS = 1200;
const DIGIT_NS = 10;
const ELEMENT_NS = 200;
/** An entry of a map, and its share of the table's earlier sizes. */
const ENTRY_BYTES = 96;

const VALUE_ORDER: Order<Value> = { compare: compareValues, bytesOf };

export interface Reducer {
  add(row: Row): void;
  result(): Value;
  /** The state, for `merge` on another shard. */
  save(): Value;
  /** @throws SearchError */
  merge(saved: Value): void;
}

export function newReducer(reduction: Reduction, meter: Meter, identities: Identities): Reducer {
  switch (reduction.name) {
    case "COUNT":
      return new Folded(0, add, () => 1);
    case "MIN":
      return new Folded(Infinity, Math.min, (row) => numberAt(row, reduction.slot, meter));
    case "MAX":
      return new Folded(-Infinity, Math.max, (row) => numberAt(row, reduction.slot, meter));
    case "SUM":
    case "AVG":
    case "STDDEV":
      return new Moments(reduction.name, reduction.slot, meter);
    case "COUNT_DISTINCT":
    case "COUNT_DISTINCTISH":
    case "TOLIST":
      return new Distinct(reduction.name === "TOLIST", reduction.slot, meter, identities);
    case "QUANTILE":
      return new Quantile(reduction.quantile, reduction.slot, meter);
    case "RANDOM_SAMPLE":
      return sample(reduction.size, reduction.slot, meter);
    case "FIRST_VALUE":
      break;
  }
  return firstValue(reduction.by, reduction.slot, meter);
}

function add(one: number, other: number): number {
  return one + other;
}

function numberAt({ values }: Row, slot: number, meter: Meter): number | undefined {
  return chargedNumber(values[slot], meter);
}

function chargedNumber(value: Value | undefined, meter: Meter): number | undefined {
  if (typeof value === "string") meter.work(ELEMENT_NS + value.length * DIGIT_NS);
  return numberIn(value);
}

/** Visits the numbers of a list, or a single one. */
function eachNumber(value: Value | undefined, meter: Meter, visit: (number: number) => void): void {
  for (const element of elementsOf(value ?? null)) {
    meter.work(ELEMENT_NS);
    const number = chargedNumber(element, meter);
    if (number !== undefined) visit(number);
  }
}

class Folded implements Reducer {
  #value: number;
  readonly #fold: (one: number, other: number) => number;
  readonly #termOf: (row: Row) => number | undefined;

  constructor(
    start: number,
    fold: (one: number, other: number) => number,
    termOf: (row: Row) => number | undefined,
  ) {
    this.#value = start;
    this.#fold = fold;
    this.#termOf = termOf;
  }

  add(row: Row): void {
    const term = this.#termOf(row);
    if (term !== undefined) this.#value = this.#fold(this.#value, term);
  }

  result(): Value {
    return this.#value;
  }

  save(): Value {
    return this.#value;
  }

  merge(saved: Value): void {
    this.#value = this.#fold(this.#value, sentNumber(saved));
  }
}

class Moments implements Reducer {
  readonly #name: "SUM" | "AVG" | "STDDEV";
  readonly #slot: number;
  readonly #meter: Meter;
  readonly #sum = new ExactSum();
  readonly #squares = new ExactSum();
  #count = 0;

  constructor(name: "SUM" | "AVG" | "STDDEV", slot: number, meter: Meter) {
    this.#name = name;
    this.#slot = slot;
    this.#meter = meter;
  }

  /** As in Redis, only STDDEV takes the numbers of a list. */
  add(row: Row): void {
    if (this.#name === "STDDEV") {
      return eachNumber(row.values[this.#slot], this.#meter, (number) => {
        this.#meter.work(EXACT_ADDITION_NS);
        this.#squares.addSquare(number);
        this.#addTerm(number);
      });
    }
    const number = numberAt(row, this.#slot, this.#meter);
    if (number !== undefined) this.#addTerm(number);
  }

  result(): Value {
    const count = this.#count;
    this.#meter.work(4 * EXACT_ADDITION_NS);
    if (this.#name === "STDDEV") {
      return count < 2 ? 0 : Math.sqrt(this.#sum.variance(this.#squares, count));
    }
    return count === 0 ? NaN : this.#sum.value / (this.#name === "AVG" ? count : 1) + 0;
  }

  save(): Value {
    this.#meter.work(4 * EXACT_ADDITION_NS);
    return [this.#count, this.#sum.save(), this.#squares.save()];
  }

  merge(saved: Value): void {
    const [count, sum, squares] = sentList(saved);
    this.#meter.work(4 * EXACT_ADDITION_NS);
    this.#count += sentNumber(count);
    this.#sum.merge(sum);
    this.#squares.merge(squares);
  }

  #addTerm(number: number): void {
    if (!Number.isInteger(number) || Math.abs(number) > 2 ** 32)
      this.#meter.work(EXACT_ADDITION_NS);
    this.#count++;
    this.#sum.add(number);
  }
}

/** As in Redis, TOLIST takes the elements of a list, and the counts take a list as one value and leave out null. */
class Distinct implements Reducer {
  readonly #isListed: boolean;
  readonly #slot: number;
  readonly #meter: Meter;
  readonly #identities: Identities;
  readonly #values = new Map<Identity, Value>();

  constructor(isListed: boolean, slot: number, meter: Meter, identities: Identities) {
    this.#isListed = isListed;
    this.#slot = slot;
    this.#meter = meter;
    this.#identities = identities;
  }

  add({ values }: Row): void {
    const value = values[this.#slot];
    if (value === undefined) return;
    if (this.#isListed) this.merge(elementsOf(value));
    else if (value !== null) this.merge([value]);
  }

  result(): Value {
    if (!this.#isListed) return this.#values.size;
    const all = new BestItems(this.#meter, Infinity, VALUE_ORDER);
    for (const value of this.#values.values()) all.offer(value);
    return all.sorted();
  }

  save(): Value {
    return [...this.#values.values()];
  }

  merge(saved: Value): void {
    for (const value of sentList(saved)) {
      const identity = this.#identities.of(value);
      if (this.#values.has(identity)) continue;
      this.#meter.work(2 * ELEMENT_NS);
      this.#meter.hold(ENTRY_BYTES + bytesOf(value) + (identity === value ? 0 : bytesOf(identity)));
      this.#values.set(identity, value);
    }
  }
}

/** Yields the number at the nearest rank. */
class Quantile implements Reducer {
  readonly #quantile: number;
  readonly #slot: number;
  readonly #meter: Meter;
  readonly #numbers: number[] = [];

  constructor(quantile: number, slot: number, meter: Meter) {
    this.#quantile = quantile;
    this.#slot = slot;
    this.#meter = meter;
  }

  add({ values }: Row): void {
    this.merge(values[this.#slot] ?? null);
  }

  result(): Value {
    const { length } = this.#numbers;
    this.#meter.work(length * ELEMENT_NS);
    const rank = Math.max(Math.ceil(this.#quantile * length), 1);
    return length === 0 ? NaN : Float64Array.from(this.#numbers).sort()[rank - 1];
  }

  save(): Value {
    return this.#numbers;
  }

  merge(saved: Value): void {
    eachNumber(saved, this.#meter, (number) => {
      this.#meter.hold(VALUE_BYTES);
      this.#numbers.push(number);
    });
  }
}

type Entry = readonly Value[];

/** Keeps the first entries of an order. An entry holds a value, the row's position, and the value by which it is ranked. */
class Ranked implements Reducer {
  readonly #best: BestItems<Entry>;
  readonly #entryOf: (row: Row) => Entry | null;
  readonly #isSingle: boolean;

  constructor(best: BestItems<Entry>, isSingle: boolean, entryOf: (row: Row) => Entry | null) {
    this.#best = best;
    this.#isSingle = isSingle;
    this.#entryOf = entryOf;
  }

  add(row: Row): void {
    const entry = this.#entryOf(row);
    if (entry !== null) this.#best.offer(entry);
  }

  result(): Value {
    const values = this.#best.sorted().map(([value]) => value);
    return this.#isSingle ? (values.at(0) ?? null) : values;
  }

  save(): Value {
    return this.#best.sorted();
  }

  merge(saved: Value): void {
    for (const entry of sentList(saved)) this.#best.offer(sentList(entry));
  }
}

/** A rank of null comes last. */
function entryOrder(isDescending: boolean): Order<Entry> {
  return {
    compare: (one, other) =>
      compareSortValues(one[2] ?? undefined, other[2] ?? undefined, isDescending) ||
      compareValues(one[1], other[1]),
    bytesOf,
  };
}

const ASCENDING = entryOrder(false);
const DESCENDING = entryOrder(true);

function firstValue(by: SortKey | null, slot: number, meter: Meter): Reducer {
  const best = new BestItems(meter, 1, by?.isDescending === true ? DESCENDING : ASCENDING);
  return new Ranked(best, true, ({ position, values }) => [
    values[slot] ?? null,
    position,
    by && (values[by.slot] ?? null),
  ]);
}

/** A hash of the position stands in for randomness, so every node draws the same sample. */
function sample(size: number, slot: number, meter: Meter): Reducer {
  return new Ranked(new BestItems(meter, size, ASCENDING), false, ({ position, values }) => {
    const value = values[slot];
    if (value === undefined) return null;
    const bytes = Buffer.from(String(position), "latin1");
    meter.work(2 * ELEMENT_NS + bytes.length * DIGIT_NS);
    return [value, position, murmurHash2(bytes, 0, bytes.length, 0)];
  });
}
