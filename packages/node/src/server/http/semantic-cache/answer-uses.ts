/** How often answers were given by this node since its start, for those that were given most recently. */
import { OldestEntries } from "../../../platform/os/oldest-entries.ts";

/** The one that was not asked for the longest is forgotten for one more. */
export const COUNTED_ANSWERS_MAX = 10_000;

export interface AnswerUse {
  readonly count: number;
  readonly lastAtMs: number;
}

export type UsedKey = readonly [key: string, use: AnswerUse];

export class AnswerUses {
  /** By key, the one that was used longest ago first. */
  readonly #uses = new Map<string, AnswerUse>();
  readonly #oldest = new OldestEntries(this.#uses);

  add(key: string, nowMs: number): void {
    const count = (this.#uses.get(key)?.count ?? 0) + 1;
    this.#uses.delete(key);
    this.#uses.set(key, { count, lastAtMs: nowMs });
    if (this.#uses.size <= COUNTED_ANSWERS_MAX) return;
    this.#uses.delete(this.#oldest.key()!);
  }

  forget(key: string): void {
    this.#uses.delete(key);
  }

  /** By what all keys of a place begin with (placePrefix), the most used first. */
  byPlace(): ReadonlyMap<string, readonly UsedKey[]> {
    const most = [...this.#uses].toSorted(([, one], [, other]) => other.count - one.count);
    return Map.groupBy(most, ([key]) => key.slice(0, key.lastIndexOf(":") + 1));
  }
}
