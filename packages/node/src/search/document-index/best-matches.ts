/** Keeps the first matches of a sort order. Keys break ties, so every node returns the same page. */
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
