/** Top-k selection of a search's matches. Keys break ties, so every node returns the same results. */
import { kept, type Matches } from "./id-sets.ts";
import type { SearchScope } from "./search-scope.ts";

/** Approximate heap size of a kept match, and the cost of sorting it in. */
const MATCH_BYTES = 128;
const MATCH_NS = 2000;

export interface Match {
  readonly id: number;
  /** The sort value; null sorts last. */
  readonly value: number | string | null;
  key: string | null;
}

export class BestMatches {
  readonly #scope: SearchScope;
  readonly #countMax: number;
  readonly #direction: number;
  readonly #matches: Match[] = [];
  /** The worst match that can still be among the best; null until `countMax` matches were sorted. */
  #worst: Match | null = null;
  #chargedCount = 0;

  constructor(scope: SearchScope, countMax: number, isDescending = false) {
    this.#scope = scope;
    this.#countMax = countMax;
    this.#direction = isDescending ? -1 : 1;
  }

  offer(id: number, value: Match["value"]): void {
    const match: Match = { id, value, key: null };
    if (this.#worst !== null && this.#compare(match, this.#worst) > 0) return;
    const count = this.#matches.push(match);
    const isMore = count > this.#chargedCount;
    if (isMore) this.#chargedCount = count;
    const textBytes = typeof value === "string" ? value.length : 0;
    this.#scope.charge(MATCH_NS, isMore ? MATCH_BYTES + textBytes : 0);
    if (count > 2 * this.#countMax) this.sorted();
  }

  sorted(): readonly Match[] {
    const matches = this.#matches.sort((one, other) => this.#compare(one, other));
    if (matches.length >= this.#countMax) {
      matches.length = this.#countMax;
      this.#worst = matches.at(-1) ?? null;
    }
    return matches;
  }

  keyOf(match: Match): string {
    return (match.key ??= this.#scope.keyOf(match.id));
  }

  #compare(one: Match, other: Match): number {
    if (one.value === other.value) return this.keyOf(one) < this.keyOf(other) ? -1 : 1;
    if (one.value === null || other.value === null) return one.value === null ? 1 : -1;
    return one.value < other.value ? -this.#direction : this.#direction;
  }
}

/** Returns the `count` matches with the highest scores, in any order. Keys break ties, and as few keys as possible are read. */
export function contenders(
  scope: SearchScope,
  { ids, scores }: Matches,
  count: number,
): Iterable<number> {
  if (ids.length <= count) return ids;
  if (scores === null) return scope.inKeyOrder(ids, count);
  scope.chargeIds(3 * ids.length + 40 * count);
  const cutoff = highestAt(scores, count);
  let at = 0;
  const better = kept(ids, () => scores[at++] > cutoff);
  at = 0;
  const tied = kept(ids, () => scores[at++] === cutoff);
  return [...better, ...scope.inKeyOrder(tied, count - better.length)];
}

/** Returns the `rank`-th highest score. A buffer collects the scores above the cutoff so far, and is sorted whenever it is full. */
function highestAt(scores: Float64Array, rank: number): number {
  const best = new Float64Array(2 * rank + 64);
  let size = 0;
  let cutoff = -Infinity;
  const trim = (): void => {
    best
      .subarray(0, size)
      .sort()
      .copyWithin(0, size - rank);
    size = rank;
    cutoff = best[0];
  };
  for (let at = 0; at < scores.length; at++) {
    if (size >= rank && scores[at] <= cutoff) continue;
    best[size++] = scores[at];
    if (size === best.length) trim();
  }
  trim();
  return cutoff;
}
