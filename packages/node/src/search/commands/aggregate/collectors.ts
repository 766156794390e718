/**
 * Collectors are the pipeline steps that yield rows only after their last input: `Groups` for GROUPBY, and `Page` for
 * SORTBY and LIMIT.
 */
import type { GroupStep, PageStep } from "../../../engine/search/aggregate/plan.ts";
import { BestItems } from "./best-items.ts";
import { Identities, type Identity } from "./identities.ts";
import type { Meter } from "./meter.ts";
import { newReducer, type Reducer } from "./reducers.ts";
import {
  bytesOf,
  bytesOfAll,
  compareSortValues,
  compareValues,
  isList,
  malformed,
  restoredRow,
  savedRow,
  sentList,
  type Row,
  type Value,
} from "./values.ts";

const REDUCER_NS = 100;
const NEW_REDUCER_NS = 1000;
const REDUCER_BYTES = 384;
const GROUP_BYTES = 256;
/** The cost per byte of encoding a shard's reply, or of decoding it. */
const SENT_BYTE_NS = 8;

export interface Collector {
  add(row: Row): void;
  /** The output, in order. */
  rows(): readonly Row[];
  /**
   * Returns the state for `merge` on the client's node. `complete` loads the remaining values of each document that is
   * sent.
   */
  save(complete: (row: Row) => void): Value;
  /** @throws SearchError */
  merge(saved: Value): void;
}

/** Charges for a value that travels between shards. */
export function chargeSent(meter: Meter, value: Value): Value {
  const bytes = bytesOf(value);
  meter.work(bytes * SENT_BYTE_NS);
  meter.hold(2 * bytes);
  return value;
}

export class Page implements Collector {
  readonly #meter: Meter;
  readonly #offset: number;
  readonly #best: BestItems<Row>;

  constructor({ keys, offset, count }: Omit<PageStep, "kind">, meter: Meter) {
    this.#meter = meter;
    this.#offset = offset;
    this.#best = new BestItems(meter, count === 0 ? 0 : offset + count, {
      compare: (one, other) => {
        for (const { slot, isDescending } of keys) {
          const order = compareSortValues(one.values[slot], other.values[slot], isDescending);
          if (order !== 0) return order;
        }
        return compareValues(one.position, other.position);
      },
      bytesOf: ({ position, values }) => bytesOf(position) + bytesOfAll(values),
    });
  }

  add(row: Row): void {
    this.#best.offer(row);
  }

  /** Like `rows`, but without renumbering `position`. */
  sorted(): readonly Row[] {
    return this.#best.sorted().slice(this.#offset);
  }

  rows(): readonly Row[] {
    return this.sorted().map(({ key, values }, position) => ({ position, key, values }));
  }

  save(complete: (row: Row) => void): Value {
    return this.#best.sorted().map((row) => {
      complete(row);
      return chargeSent(this.#meter, savedRow(row));
    });
  }

  merge(saved: Value): void {
    for (const row of sentList(saved)) this.add(restoredRow(chargeSent(this.#meter, row)));
  }
}

interface Group {
  readonly keys: readonly Value[];
  readonly reducers: readonly Reducer[];
}

/** Yields the groups in the order of their keys. */
export class Groups implements Collector {
  readonly #step: GroupStep;
  readonly #meter: Meter;
  readonly #identities: Identities;
  readonly #groups = new Map<Identity, Group>();

  constructor(step: GroupStep, meter: Meter) {
    this.#step = step;
    this.#meter = meter;
    this.#identities = new Identities(meter);
  }

  /** As in Redis, a row joins one group for each element of a list, and an empty list counts as null. */
  add(row: Row): void {
    const choices = this.#step.keys.map((slot) => {
      const value = row.values[slot] ?? null;
      if (!isList(value)) return [value];
      return value.length === 0 ? [null] : value;
    });
    const chosen = choices.map(() => 0);
    for (let place = 0; place >= 0;) {
      const { reducers } = this.#groupOf(choices.map((values, at) => values[chosen[at]]));
      for (const reducer of reducers) reducer.add(row);
      // Counts through all combinations like an odometer.
      place = chosen.length - 1;
      while (place >= 0 && ++chosen[place] === choices[place].length) chosen[place--] = 0;
    }
  }

  rows(): readonly Row[] {
    const all = new BestItems<Group>(this.#meter, Infinity, {
      compare: (one, other) => compareValues(one.keys, other.keys),
      bytesOf: ({ keys }) => bytesOf(keys),
    });
    for (const group of this.#groups.values()) all.offer(group);
    return all.sorted().map(({ keys, reducers }, position) => ({
      position,
      key: null,
      values: [...keys, ...reducers.map((reducer) => reducer.result())],
    }));
  }

  save(): Value {
    return Array.from(this.#groups.values(), ({ keys, reducers }) =>
      chargeSent(this.#meter, [keys, reducers.map((reducer) => reducer.save())]),
    );
  }

  merge(saved: Value): void {
    for (const group of sentList(saved)) {
      const [keys, states] = [0, 1].map((at) => sentList(sentList(group)[at]));
      chargeSent(this.#meter, group);
      const { reducers } = this.#groupOf(keys);
      if (keys.length !== this.#step.keys.length || states.length !== reducers.length) malformed();
      for (const [at, reducer] of reducers.entries()) reducer.merge(states[at]);
    }
  }

  #groupOf(keys: readonly Value[]): Group {
    const meter = this.#meter;
    const { reductions } = this.#step;
    meter.work((reductions.length + 2) * REDUCER_NS);
    const identity = this.#identities.of(keys.length === 1 ? keys[0] : keys);
    let group = this.#groups.get(identity);
    if (group === undefined) {
      meter.work((reductions.length + 1) * NEW_REDUCER_NS);
      meter.hold(GROUP_BYTES + 2 * bytesOf(keys) + reductions.length * REDUCER_BYTES);
      const reducers = reductions.map((one) => newReducer(one, meter, this.#identities));
      this.#groups.set(identity, (group = { keys, reducers }));
    }
    return group;
  }
}
