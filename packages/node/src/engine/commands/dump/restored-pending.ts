/** The pending entries of a consumer group in a payload, kept until a consumer claims each of them. */
import type { StreamPending } from "../../rdb/value-visitor.ts";

const ID_BYTES = 16;
const CLAIMED = -1;

export class RestoredPending {
  /** The number of entries that no consumer has claimed yet. */
  unclaimed = 0;
  /** `deliveredAtMs` and `deliveries` describe the most recently claimed entry. */
  deliveredAtMs = 0;
  deliveries = 0;
  #ids: Buffer = Buffer.allocUnsafe(16 * ID_BYTES);
  readonly #times: number[] = [];
  readonly #deliveries: number[] = [];
  /** Null while the IDs ascend, as in every payload that a server writes. Lookups then use binary search. */
  #places: Map<string, number> | null = null;
  #nextPlace = 0;

  /** Returns false for a duplicate ID. */
  add({ id, deliveredAtMs, deliveries }: StreamPending): boolean {
    const count = this.#times.length;
    if (this.#places === null && count > 0 && this.#compare(id, count - 1) <= 0) {
      this.#places = new Map(this.#times.map((_, place) => [this.#textAt(place), place]));
    }
    if (this.#places !== null) {
      const text = id.toString("latin1");
      if (this.#places.has(text)) return false;
      this.#places.set(text, count);
    }
    const at = count * ID_BYTES;
    if (at === this.#ids.length) this.#ids = Buffer.concat([this.#ids], 2 * at);
    this.#ids.set(id, at);
    this.#times.push(deliveredAtMs);
    this.#deliveries.push(deliveries);
    this.unclaimed += 1;
    return true;
  }

  /** Returns false if there is no such entry, or it is already claimed. */
  claim(id: Buffer): boolean {
    const place = this.#find(id);
    if (place < 0 || this.#deliveries[place] === CLAIMED) return false;
    this.deliveredAtMs = this.#times[place];
    this.deliveries = this.#deliveries[place];
    this.#deliveries[place] = CLAIMED;
    this.#nextPlace = place + 1;
    this.unclaimed -= 1;
    return true;
  }

  #find(id: Buffer): number {
    if (this.#places !== null) return this.#places.get(id.toString("latin1")) ?? -1;
    let low = 0;
    let high = this.#times.length;
    // A consumer usually has runs of adjacent entries.
    for (let place = Math.min(this.#nextPlace, high - 1); low < high; place = (low + high) >>> 1) {
      const order = this.#compare(id, place);
      if (order === 0) return place;
      if (order < 0) high = place;
      else low = place + 1;
    }
    return -1;
  }

  #compare(id: Buffer, place: number): number {
    const ids = this.#ids;
    for (let at = 0; at < ID_BYTES; at += 1) {
      const order = id[at] - ids[place * ID_BYTES + at];
      if (order !== 0) return order;
    }
    return 0;
  }

  #textAt(place: number): string {
    return this.#ids.toString("latin1", place * ID_BYTES, (place + 1) * ID_BYTES);
  }
}
