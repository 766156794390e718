/**
 * Frees, copies and validates the pages (B+ tree nodes) of large hashes. It also maintains the calendar, the index of
 * hashes with expiring fields.
 */
import type { EntryMeasure } from "../../entries/entry-measure.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { EntryRef } from "../../entries/ports.ts";
import type { PageTree } from "../../pages/page-tree.ts";
import type { TreeShape } from "../../pages/tree-shape.ts";
import { ENCODING_PACKED, ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import { HASH_PREFIX_BYTES } from "../hashed-key.ts";
import { FieldCalendar } from "./field-calendar.ts";
import { deadlineTrees, FieldDeadlines } from "./field-deadlines.ts";
import { TreesInValue, type PagedValue, type TreePlace } from "../paged-value.ts";
import { ValueType } from "../value-type.ts";

export const HASH_SHAPE: TreeShape = {
  element: "pair",
  keyBytesMin: HASH_PREFIX_BYTES,
  hashOffset: 0,
  leafBytesMax: 1000,
  mayBeCold: true,
};

export const PACKED_HASH: number = (ENCODING_PACKED << 4) | ValueType.Hash;
export const PAGED_HASH: number = (ENCODING_PAGED << 4) | ValueType.Hash;
/** The type byte of a hash with expiring fields. */
export const EXPIRING_HASH: number = (9 << 4) | ValueType.Hash;

export class HashPages implements PagedValue {
  readonly calendar: FieldCalendar;
  /** The tree layouts of hashes without and with expiring fields. */
  readonly plain: TreesInValue;
  readonly expiring: TreesInValue;
  readonly #entries: CollectionEntries;
  readonly #deadlines: FieldDeadlines;
  #listsAll = true;

  constructor(entries: CollectionEntries, fields: PageTree) {
    this.#entries = entries;
    this.calendar = new FieldCalendar(entries.live, entries.pages);
    this.plain = new TreesInValue(entries, [fields]);
    this.expiring = new TreesInValue(entries, [fields, ...deadlineTrees(entries)]);
    this.#deadlines = new FieldDeadlines(entries, this.expiring, this.calendar);
  }

  /**
   * Whether the calendar must list every hash with expiring fields. Up to release 0.3.0, RESTORE could leave one out. While this is off,
   * that still happens and is tolerated, so that all replicas of such a log have the same pages. Turning it on lists the missing hashes.
   */
  get listsAll(): boolean {
    return this.#listsAll;
  }

  set listsAll(listsAll: boolean) {
    const isTurnedOn = listsAll && !this.#listsAll;
    this.#listsAll = listsAll;
    if (!isTurnedOn || this.#entries.pages.count === 0) return;
    const { index, entries } = this.#entries.live.store;
    const refs: EntryRef[] = [];
    index.walk(0, Infinity, (ref) => {
      if (this.#isExpiring(ref)) refs.push(ref);
      return true;
    });
    // The order of equal keys in different databases is not the same on all replicas.
    refs.sort((first, second) => entries.databaseOf(first) - entries.databaseOf(second));
    for (const ref of refs) this.ensureListed(ref);
  }

  /** Adds a hash to the calendar if it is missing there. `ref` may be of any type. */
  ensureListed(ref: EntryRef): void {
    if (this.#isUnlisted(ref)) this.takeKey(ref);
  }

  get layout(): readonly TreePlace[] {
    return this.expiring.layout;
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
    this.calendar.move(ref, this.#earliestMs(ref), 0);
  }

  takeKey(ref: EntryRef): void {
    this.calendar.move(ref, 0, this.#earliestMs(ref));
  }

  /** The calendar's pages must already be validated. */
  check(ref: EntryRef): number {
    const pages = this.#treesOf(ref).check(ref);
    if (this.#isUnlisted(ref)) {
      throw new KeyspaceError("TREE_BROKEN", "a hash whose fields expire is not listed");
    }
    return pages;
  }

  /** Throws TREE_BROKEN unless the calendar matches the hashes, which must already be validated. */
  checkListings(): void {
    this.calendar.checkListings((ref) => this.#earliestMs(ref));
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    return this.#treesOf(ref).bytes(ref, measure);
  }

  #isUnlisted(ref: EntryRef): boolean {
    const earliestMs = this.#listsAll ? this.#earliestMs(ref) : 0;
    return earliestMs !== 0 && !this.calendar.has(ref, earliestMs);
  }

  #treesOf(ref: EntryRef): TreesInValue {
    return this.#isExpiring(ref) ? this.expiring : this.plain;
  }

  /** Returns 0 for a hash without expiring fields and for any other type. */
  #earliestMs(ref: EntryRef): number {
    return this.#isExpiring(ref) ? this.#deadlines.open(ref).earliestMs : 0;
  }

  #isExpiring(ref: EntryRef): boolean {
    return this.#entries.live.store.entries.typeByte(ref) === EXPIRING_HASH;
  }
}
