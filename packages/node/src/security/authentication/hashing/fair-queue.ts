/**
 * A bounded queue that serves addresses round-robin, so that a flood from one address mainly delays that address.
 *
 *   address              waiting items, oldest first
 *        10.0.0.9        [a1 a2 a3 a4 ...]         next: a1, b1, c1, a2, a3 ...
 *        10.0.0.7        [b1]
 *        10.1.2.3        [c1]
 *
 * When the queue is full, an item from an address with a shorter list displaces the newest item of the longest list.
 */
export class FairQueue<Item> {
  readonly #sizeMax: number;
  /** Never holds an empty list. The map's order is the round-robin order. */
  readonly #byAddress = new Map<string, Item[]>();
  size = 0;

  /** `sizeMax` must be at least 1. */
  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  /** Adds an item. If the queue is full, returns the rejected item, which may be the new one. Otherwise returns null. */
  push(address: string, item: Item): Item | null {
    if (this.size < this.#sizeMax) {
      this.#append(address, item);
      return null;
    }
    const own = this.#byAddress.get(address)?.length ?? 0;
    // A linear scan is acceptable: it runs only when the queue is full, and there are at most `sizeMax` addresses.
    const longest = this.#byAddress
      .values()
      .reduce((most, items) => (items.length > most.length ? items : most), []);
    if (own + 1 >= longest.length) return item;
    // The longest list cannot become empty, because it has at least two items more than this address's list.
    const displaced = longest.pop()!;
    this.size--;
    this.#append(address, item);
    return displaced;
  }

  shift(): Item | undefined {
    const next = this.#byAddress.entries().next();
    if (next.done === true) return undefined;
    const [address, items] = next.value;
    const item = items.shift();
    this.size--;
    // Reinserting moves the address to the end of the round-robin order.
    this.#byAddress.delete(address);
    if (items.length > 0) this.#byAddress.set(address, items);
    return item;
  }

  drain(): Item[] {
    const all = [...this.#byAddress.values()].flat();
    this.#byAddress.clear();
    this.size = 0;
    return all;
  }

  #append(address: string, item: Item): void {
    this.#byAddress.getOrInsert(address, []).push(item);
    this.size++;
  }
}
