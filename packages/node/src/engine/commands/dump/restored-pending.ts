/** The pending entries of a consumer group in a payload, kept until a consumer claims each of them. */
import type { StreamPending } from "../../rdb/value-visitor.ts";

const ID_BYTES = 16;
const CLAIMED = -1n;

export class RestoredPending {
  /** The number of entries that no consumer has claimed yet. */
  unclaimed = 0;
  /** `deliveredAtMs` and `deliveries` describe the most recently claimed entry. */
  deliveredAtMs = 0;
  deliveries = 0n;
  #ids: Buffer = Buffer.allocUnsafe(16 * ID_BYTES);
  readonly #times: number[] = [];
  readonly #deliveries: bigint[] = [];
  /** Null while the IDs ascend, as in every payload that a server writes. Lookups then use binary search. */
  #indexById: Map<string, number> | null = null;
  #nextIndex = 0;

  /** Returns false for a duplicate ID. */
  add({ id, deliveredAtMs, deliveries }: StreamPending): boolean {
    const count = this.#times.length;
    if (this.#indexById === null && count > 0 && this.#compare(id, count - 1) <= 0) {
      this.#indexById = new Map(this.#times.map((_, index) => [this.#textAt(index), index]));
    }
    if (this.#indexById !== null) {
      const text = id.toString("latin1");
      if (this.#indexById.has(text)) return false;
      this.#indexById.set(text, count);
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
    const index = this.#find(id);
    if (index < 0 || this.#deliveries[index] === CLAIMED) return false;
    this.deliveredAtMs = this.#times[index];
    this.deliveries = this.#deliveries[index];
    this.#deliveries[index] = CLAIMED;
    this.#nextIndex = index + 1;
    this.unclaimed -= 1;
    return true;
  }

  #find(id: Buffer): number {
    if (this.#indexById !== null) return this.#indexById.get(id.toString("latin1")) ?? -1;
    let low = 0;
    let high = this.#times.length;
    // A consumer usually has runs of adjacent entries.
    for (let index = Math.min(this.#nextIndex, high - 1); low < high; index = (low + high) >>> 1) {
      const order = this.#compare(id, index);
      if (order === 0) return index;
      if (order < 0) high = index;
      else low = index + 1;
    }
    return -1;
  }

  #compare(id: Buffer, index: number): number {
    const ids = this.#ids;
    for (let at = 0; at < ID_BYTES; at += 1) {
      const order = id[at] - ids[index * ID_BYTES + at];
      if (order !== 0) return order;
    }
    return 0;
  }

  #textAt(index: number): string {
    return this.#ids.toString("latin1", index * ID_BYTES, (index + 1) * ID_BYTES);
  }
}
