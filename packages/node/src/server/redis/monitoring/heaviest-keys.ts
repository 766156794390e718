/**
 * Finds the keys with the largest total weight in bounded memory. It is the weighted Space-Saving algorithm (Metwally, Agrawal and
 * El Abbadi, 2005), which evicts half of its counters at a time. A reported weight is never too high, and is too low by at most
 * 1/`KEPT_KEYS` of the weight of all keys. It is exact while there are at most twice `KEPT_KEYS` distinct keys.
 */
import { hash } from "node:crypto";
import type { HotKey } from "../../../engine/commands/views/monitoring-view.ts";

export const KEPT_KEYS = 1024;
/** A longer name is truncated as in the slow log, and told apart from others by its digest. */
export const KEY_NAME_BYTES_MAX = 1024;
const DIGEST_CHARACTERS = 64;

interface Counter {
  /** The weight since the key was last admitted. */
  weight: number;
  /** The most weight that the key can have had before that. */
  readonly earlierWeightMax: number;
}

/** Returns the byte string under which a key is counted. */
export function keyId(name: Buffer): string {
  if (name.length <= KEY_NAME_BYTES_MAX) return name.toString("latin1");
  const rest = `... (${name.length - KEY_NAME_BYTES_MAX} more bytes)`;
  return name.toString("latin1", 0, KEY_NAME_BYTES_MAX) + rest + hash("sha256", name);
}

export class HeaviestKeys {
  totalWeight = 0;
  readonly #counters = new Map<string, Counter>();
  /** No key without a counter has had more weight than this. */
  #evictedWeightMax = 0;

  add(id: string, weight: number): void {
    this.totalWeight += weight;
    const counter = this.#counters.get(id);
    if (counter !== undefined) {
      counter.weight += weight;
      return;
    }
    if (this.#counters.size >= 2 * KEPT_KEYS) this.#evictLighterHalf();
    this.#counters.set(id, { weight, earlierWeightMax: this.#evictedWeightMax });
  }

  /** Returns the heaviest keys first. */
  top(count: number): readonly HotKey[] {
    return [...this.#counters]
      .toSorted(([, one], [, other]) => other.weight - one.weight)
      .slice(0, count)
      .map(([id, { weight }]) => {
        const name = id.length > KEY_NAME_BYTES_MAX ? id.slice(0, -DIGEST_CHARACTERS) : id;
        return { name: Buffer.from(name, "latin1"), weight };
      });
  }

  #evictLighterHalf(): void {
    const weightMax = ({ weight, earlierWeightMax }: Counter): number => weight + earlierWeightMax;
    const sorted = [...this.#counters].toSorted(
      ([, one], [, other]) => weightMax(one) - weightMax(other),
    );
    for (const [id] of sorted.slice(0, KEPT_KEYS)) this.#counters.delete(id);
    this.#evictedWeightMax = weightMax(sorted[KEPT_KEYS - 1][1]);
  }
}
