/** Top-k selection: keeps the `countMax` items that sort first, while holding at most twice that many in memory. */
import type { Meter } from "./meter.ts";

const COMPARISON_NS = 150;
/** Comparing long strings takes longer. */
const BYTES_PER_NS = 4;
const ITEM_BYTES = 96;

export interface Order<Item> {
  compare(one: Item, other: Item): number;
  bytesOf(item: Item): number;
}

export class BestItems<Item> {
  readonly #meter: Meter;
  readonly #countMax: number;
  readonly #order: Order<Item>;
  readonly #items: Item[] = [];
  /** The last of the best `countMax` items at the latest sort. An item that does not sort before it is discarded. */
  #worst: Item | undefined;
  #heldBytes = 0;

  constructor(meter: Meter, countMax: number, order: Order<Item>) {
    this.#meter = meter;
    this.#countMax = countMax;
    this.#order = order;
  }

  offer(item: Item): void {
    if (this.#countMax === 0) return;
    const bytes = ITEM_BYTES + this.#order.bytesOf(item);
    this.#meter.work(COMPARISON_NS + bytes / BYTES_PER_NS);
    if (this.#worst !== undefined && this.#order.compare(item, this.#worst) >= 0) return;
    this.#hold(bytes);
    if (this.#items.push(item) > 2 * this.#countMax) this.sorted();
  }

  sorted(): readonly Item[] {
    const items = this.#items;
    const order = this.#order;
    const passNs = items.length * COMPARISON_NS + this.#heldBytes / BYTES_PER_NS;
    this.#meter.work(passNs * Math.log2(items.length + 1));
    items.sort((one, other) => order.compare(one, other));
    if (items.length < this.#countMax) return items;
    for (const item of items.splice(this.#countMax)) this.#hold(-ITEM_BYTES - order.bytesOf(item));
    this.#worst = items.at(-1);
    return items;
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#meter.hold(bytes);
  }
}
