/**
 * An unordered table of the keys with an expiry, so that active expiry need not scan other keys.
 *
 *   page   | reference | ... |   and   | expiry in Unix seconds | ... |     4,096 places each
 *
 * Each entry stores its index in this table, and a removal fills the gap with the last element. The expiry is duplicated here so that a
 * scan reads memory sequentially and touches only entries that are due. Pages are added and dropped individually, so the table is never
 * copied.
 */
import { PARTITIONS } from "./entry-layout.ts";
import type { EntryStore } from "./entry-store.ts";
import { assertInvariant } from "./errors.ts";

const PAGE_SHIFT = 12;
const PAGE_PLACES = 1 << PAGE_SHIFT;
const PAGE_MASK = PAGE_PLACES - 1;
const PAGE_BYTES = PAGE_PLACES * 8 + 400;
const SECONDS_MAX = 0xffffffff;
const TTL_SAMPLE = 256;
/** The most table elements that are examined for the TTL sample. */
const TTL_PLACES_MAX = 8192;

interface Page {
  readonly references: Uint32Array;
  readonly seconds: Uint32Array;
}

export class VolatileTable {
  readonly #entries: EntryStore;
  readonly #pages: Page[] = [];
  count = 0;
  /** The number of keys with an expiry in each partition, the internal number of a database (entry-store.ts). */
  readonly #counts: number[] = Array.from({ length: PARTITIONS }, () => 0);
  #rotation = 0;

  constructor(entries: EntryStore) {
    this.#entries = entries;
  }

  countOf(database: number): number {
    return this.#counts[this.#entries.partitionOfDatabase(database)];
  }

  get usedBytes(): number {
    return this.#pages.length * PAGE_BYTES;
  }

  /** The entry must have an expiry and must not be in the table yet. */
  add(reference: number, expireAtMs: number): void {
    const place = this.count;
    if (place >>> PAGE_SHIFT === this.#pages.length) {
      this.#pages.push({
        references: new Uint32Array(PAGE_PLACES),
        seconds: new Uint32Array(PAGE_PLACES),
      });
    }
    this.count += 1;
    this.#counts[this.#entries.partitionOf(reference)] += 1;
    this.set(place, reference, expireAtMs);
    this.#entries.setVolatilePlace(reference, place);
  }

  /** Updates the element at `place` after its entry has moved or its expiry has changed. */
  set(place: number, reference: number, expireAtMs: number): void {
    const page = this.#pages[place >>> PAGE_SHIFT];
    page.references[place & PAGE_MASK] = reference;
    page.seconds[place & PAGE_MASK] = toSeconds(expireAtMs);
  }

  remove(place: number): void {
    assertInvariant(place < this.count, "a place beyond the end of the volatile table");
    const last = this.count - 1;
    this.count = last;
    const to = this.#pages[place >>> PAGE_SHIFT];
    this.#counts[this.#entries.partitionOf(to.references[place & PAGE_MASK])] -= 1;
    if (place !== last) {
      const from = this.#pages[last >>> PAGE_SHIFT];
      const reference = from.references[last & PAGE_MASK];
      to.references[place & PAGE_MASK] = reference;
      to.seconds[place & PAGE_MASK] = from.seconds[last & PAGE_MASK]!;
      this.#entries.setVolatilePlace(reference, place);
    }
    // Half a page of slack avoids repeatedly adding and dropping a page at a boundary.
    const needed = this.count === 0 ? 0 : this.count + PAGE_PLACES / 2;
    while ((this.#pages.length - 1) * PAGE_PLACES >= needed && this.#pages.length > 0) {
      this.#pages.pop();
    }
  }

  /**
   * Visits up to `limit` expired entries. It examines at most `examineMax` elements, continuing where the last call stopped. `visit` must
   * not change the keyspace.
   */
  collectExpired(
    nowMs: number,
    budget: { readonly limit: number; readonly examineMax: number },
    visit: (reference: number) => void,
  ): void {
    const nowSeconds = toSeconds(nowMs);
    let examine = Math.min(budget.examineMax, this.count);
    let left = budget.limit;
    let place = this.#rotation < this.count ? this.#rotation : 0;
    for (; examine > 0 && left > 0; examine -= 1) {
      const page = this.#pages[place >>> PAGE_SHIFT];
      if (page.seconds[place & PAGE_MASK] <= nowSeconds) {
        const reference = page.references[place & PAGE_MASK];
        if (nowMs > this.#entries.expireAtMs(reference) && !this.#entries.isFlushed(reference)) {
          visit(reference);
          left -= 1;
        }
      }
      place = place + 1 === this.count ? 0 : place + 1;
    }
    this.#rotation = place;
  }

  /** Samples `count` entries with replacement, or visits each once if there are at most `count`. */
  sample(count: number, random: () => number, visit: (reference: number) => void): void {
    const isAll = count >= this.count;
    for (let drawn = 0; drawn < Math.min(count, this.count); drawn += 1) {
      const place = isAll ? drawn : Math.floor(random() * this.count);
      const reference = this.#pages[place >>> PAGE_SHIFT].references[place & PAGE_MASK];
      if (!this.#entries.isFlushed(reference)) visit(reference);
    }
  }

  /** The mean TTL of about 256 unexpired keys of a database, sampled evenly over the table. Returns 0 if the sample has none. */
  averageTtlMs(nowMs: number, database: number): number {
    const ofSample = Math.floor(this.countOf(database) / TTL_SAMPLE);
    const step = Math.max(1, ofSample, Math.ceil(this.count / TTL_PLACES_MAX));
    let sumMs = 0;
    let living = 0;
    for (let place = 0; place < this.count; place += step) {
      const reference = this.#pages[place >>> PAGE_SHIFT].references[place & PAGE_MASK];
      if (this.#entries.databaseOf(reference) !== database) continue;
      const leftMs = this.#entries.expireAtMs(reference) - nowMs;
      if (leftMs >= 0) {
        sumMs += leftMs;
        living += 1;
      }
    }
    return living === 0 ? 0 : Math.floor(sumMs / living);
  }

  /** Throws unless exactly the entries with an expiry among `references` are here. For tests. */
  checkInvariants(references: readonly number[]): void {
    let withExpiry = 0;
    for (const reference of references) {
      if (!this.#entries.hasExpiry(reference)) {
        continue;
      }
      withExpiry += 1;
      const place = this.#entries.volatilePlace(reference);
      assertInvariant(place < this.count, "an entry's volatile place does not exist");
      const page = this.#pages[place >>> PAGE_SHIFT];
      const index = place & PAGE_MASK;
      assertInvariant(page.references[index] === reference, "a volatile place holds another");
      const seconds = toSeconds(this.#entries.expireAtMs(reference));
      assertInvariant(page.seconds[index] === seconds, "a volatile place has another expiry");
    }
    assertInvariant(withExpiry === this.count, "the count of volatile keys is wrong");
    const counted = this.#counts.reduce((sum, count) => sum + count, 0);
    assertInvariant(counted === this.count, "the count of volatile keys of a database is wrong");
  }
}

function toSeconds(ms: number): number {
  const seconds = Math.floor(ms / 1000);
  return seconds < SECONDS_MAX ? seconds : SECONDS_MAX;
}
