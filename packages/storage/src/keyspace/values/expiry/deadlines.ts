/** Finds and removes the expired elements of all hashes and sets. */
import type { EntryRef } from "../../entries/ports.ts";
import { TreeRoot } from "../../pages/tree-root.ts";
import { ENCODING_EXPIRING, type CollectionEntries } from "../collection-entries.ts";
import { TYPE_MASK, ValueType } from "../value-type.ts";
import type { Calendar } from "./element-deadlines.ts";
import { ExpiringElements, SWEPT_ELEMENTS_MAX } from "./expiring-elements.ts";
import type { ExpiringPages } from "./expiring-pages.ts";

const PASSED_KEYS_MAX = 1000;

export class Deadlines {
  readonly calendar: Calendar;
  readonly #entries: CollectionEntries;
  /** The trees of deadlines are at the same place in both types, so this reads those of sets too. */
  readonly #paged: ExpiringPages;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #fields: ExpiringElements;
  readonly #members: ExpiringElements;

  constructor(entries: CollectionEntries, hashes: ExpiringPages, sets: ExpiringPages) {
    this.#entries = entries;
    this.#paged = hashes;
    this.calendar = hashes.calendar;
    this.#fields = new ExpiringElements(entries, hashes, hashes.elements, this.#root);
    this.#members = new ExpiringElements(entries, sets, sets.elements, this.#root);
  }

  /** Whether no element of the keyspace has a deadline. */
  get isEmpty(): boolean {
    return this.calendar.isEmpty;
  }

  /** Whether this key has expiring elements. `ref` may be 0, or of any type. */
  areIn(ref: EntryRef): boolean {
    return ref !== 0 && this.#entries.encoding(ref) === ENCODING_EXPIRING;
  }

  /** The number of a key's elements that have expired, and are not yet removed. */
  expiredIn(ref: EntryRef, nowMs: number): number {
    return this.areIn(ref) ? this.#open(ref, nowMs).hidden : 0;
  }

  /**
   * Visits keys with their numbers of expired elements until the total reaches `limit`. Returns the total. It skips the keys for
   * which `isKept` returns true. After too many of them it stops, and the next call continues there.
   */
  visitDue(
    nowMs: number,
    limit: number,
    visit: (ref: EntryRef, elements: number) => void,
    isKept?: (ref: EntryRef) => boolean,
  ): number {
    let total = 0;
    let kept = 0;
    this.calendar.visitDue(Math.floor(nowMs), isKept !== undefined, (ref) => {
      if (isKept?.(ref) === true) return ++kept < PASSED_KEYS_MAX;
      const expired = this.expiredIn(ref, nowMs);
      total += expired;
      visit(ref, expired);
      return total < limit;
    });
    return total;
  }

  /** Removes up to `SWEPT_ELEMENTS_MAX` expired elements, and the key with its last. Returns their number. */
  sweep(ref: EntryRef, nowMs: number): number {
    const count = Math.min(this.expiredIn(ref, nowMs), SWEPT_ELEMENTS_MAX);
    if (count > 0) this.#open(ref, nowMs).sweep(ref);
    return count;
  }

  /** See `Calendar.listsAll`. Turning it on lists the missing keys. */
  requireListings(listsAll: boolean): void {
    const isTurnedOn = listsAll && !this.calendar.listsAll;
    this.calendar.listsAll = listsAll;
    if (!isTurnedOn || this.#entries.pages.count === 0) return;
    const { index, entries } = this.#entries.live.store;
    const refs: EntryRef[] = [];
    index.forEach((ref) => {
      if (this.areIn(ref)) refs.push(ref);
    });
    // The order of equal keys in different databases is not the same on all replicas.
    refs.sort((first, second) => entries.databaseOf(first) - entries.databaseOf(second));
    for (const ref of refs) this.ensureListed(ref);
  }

  /** Adds a key to the calendar if it is missing there. `ref` may be of any type. */
  ensureListed(ref: EntryRef): void {
    if (this.#paged.isUnlisted(ref)) this.#paged.takeKey(ref);
  }

  /** Throws TREE_BROKEN unless the calendar matches the collections, which must already be validated. */
  checkListings(): void {
    this.calendar.checkListings((ref) => this.#paged.earliestMs(ref));
  }

  #open(ref: EntryRef, nowMs: number): ExpiringElements {
    const typeByte = this.#entries.live.store.entries.typeByte(ref);
    const elements = (typeByte & TYPE_MASK) === ValueType.Set ? this.#members : this.#fields;
    this.#paged.plain.read(ref, 0, this.#root);
    elements.open(ref, typeByte, nowMs);
    return elements;
  }
}
