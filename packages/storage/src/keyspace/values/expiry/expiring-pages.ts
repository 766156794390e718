/** Frees, copies and validates the pages of large hashes or sets, and keeps those with expiring elements listed in the calendar. */
import { KeyspaceError } from "../../entries/errors.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import type { EntryMeasure } from "../../entries/store.ts";
import type { PageTree } from "../../pages/page-tree.ts";
import {
  ENCODING_EXPIRING,
  TreesInValue,
  type CollectionEntries,
  type PagedValue,
  type TreePlace,
} from "../collection-entries.ts";
import { deadlineTrees, ElementDeadlines, type Calendar } from "./element-deadlines.ts";

export class ExpiringPages implements PagedValue {
  readonly layout: readonly TreePlace[];
  readonly calendar: Calendar;
  readonly elements: PageTree;
  /** The trees of a collection without and with expiring elements. */
  readonly plain: TreesInValue;
  readonly expiring: TreesInValue;
  readonly #entries: CollectionEntries;
  readonly #deadlines: ElementDeadlines;

  constructor(entries: CollectionEntries, elements: PageTree, calendar: Calendar) {
    this.#entries = entries;
    this.calendar = calendar;
    this.elements = elements;
    this.plain = new TreesInValue(entries, [elements]);
    this.expiring = new TreesInValue(entries, [elements, ...deadlineTrees(entries)]);
    this.layout = this.expiring.layout;
    this.#deadlines = new ElementDeadlines(entries, this.expiring, calendar);
  }

  /** For elements that are gone already. `names` have their hash prefix. */
  removeDeadlines(ref: EntryRef, names: readonly ByteRange[]): void {
    this.#deadlines.open(ref);
    for (const name of names) this.#deadlines.change(ref, name, 0);
  }

  imported(ref: EntryRef): void {
    this.takeKey(ref);
  }

  release(ref: EntryRef): void {
    this.leaveKey(ref);
    this.#treesOf(ref).release(ref);
  }

  separate(ref: EntryRef): void {
    this.#treesOf(ref).separate(ref);
    this.takeKey(ref);
  }

  leaveKey(ref: EntryRef): void {
    this.calendar.move(ref, this.earliestMs(ref), 0);
  }

  takeKey(ref: EntryRef): void {
    this.calendar.move(ref, 0, this.earliestMs(ref));
  }

  /** The calendar's pages must already be validated. */
  check(ref: EntryRef): number {
    const pages = this.#treesOf(ref).check(ref);
    if (this.isUnlisted(ref))
      throw new KeyspaceError("TREE_BROKEN", "a collection whose elements expire is not listed");
    return pages;
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    return this.#treesOf(ref).bytes(ref, measure);
  }

  isUnlisted(ref: EntryRef): boolean {
    const earliestMs = this.calendar.listsAll ? this.earliestMs(ref) : 0;
    return earliestMs !== 0 && !this.calendar.has(ref, earliestMs);
  }

  /** Returns 0 for a value of any type that has no expiring elements. */
  earliestMs(ref: EntryRef): number {
    return this.#treesOf(ref) === this.plain ? 0 : this.#deadlines.open(ref).earliestMs;
  }

  #treesOf(ref: EntryRef): TreesInValue {
    return this.#entries.encoding(ref) === ENCODING_EXPIRING ? this.expiring : this.plain;
  }
}
