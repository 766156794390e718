/**
 * Follows the values and pages that return from disk. Segments hold no keys, so this names the cold ones that are read often,
 * and those that a write has made resident.
 */
import { COLD_KEY_BYTES_MAX } from "../entries/entry-layout.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef } from "../entries/ports.ts";
import type { Journal } from "../journal.ts";
import { readPageId } from "../pages/tree-root.ts";
import type { Pages } from "../pages/pages.ts";
import type { ColdSegments, ColdPlace } from "./cold-segments.ts";

const NO_KEY = Buffer.alloc(0);
/** A page, or a key's value if `page` is 0. */
export interface ColdName {
  readonly page: number;
  readonly key: Buffer;
  readonly database: number;
}

export interface WarmedValue extends ColdName {
  /** The length that it had on disk. */
  readonly coldBytes: number;
}

/** Counts the reads of sealed segments on one node. No replicated state depends on it. */
export interface ColdReadCounter {
  /** Returns true if the value has become popular with this read. `popular` is called next. */
  counts(place: ColdPlace): boolean;
  popular(name: ColdName): void;
}

export class ColdReturns {
  /**
   * The values and pages that writes have made resident or replaced, in order, and equal on all members. The state machine
   * empties it after each request. A name may no longer exist.
   */
  readonly warmed: Map<string, WarmedValue> = new Map();
  /** Whether the last of those went back to disk. Apply then keeps pace with the disk, as for `Spill` entries. It is not replicated. */
  areGoingBack = false;
  counter: ColdReadCounter | null = null;
  readonly #keys: LiveEntries;
  readonly #pages: Pages;
  readonly #journal: Journal;

  constructor(keys: LiveEntries, pages: Pages, segments: ColdSegments, journal: Journal) {
    this.#keys = keys;
    this.#pages = pages;
    this.#journal = journal;
    segments.onRead = (place, ref, wide) => {
      if (this.counter?.counts(place) !== true) return;
      this.counter.popular(this.#nameOf(wide === keys.store.entries.wide ? keys : pages.live, ref));
    };
    for (const live of [keys, pages.live]) {
      live.onWarmed = (ref) =>
        this.#note(this.#nameOf(live, ref), live.store.entries.valueLength(ref));
      live.onCarried = (from, to) => {
        if (this.warmed.size === 0) return;
        const old = this.warmed.get(idOf(this.#nameOf(live, from)));
        if (old !== undefined) this.#note(this.#nameOf(live, to), old.coldBytes);
      };
    }
  }

  /** See `Restorable`. */
  capture(): () => void {
    const { warmed } = this;
    const { size } = warmed;
    return () => {
      for (const id of [...warmed.keys()].slice(size)) warmed.delete(id);
    };
  }

  /** Makes a cold page resident, or the value of `ref` for the page 0. Throws COLD_UNREADABLE. */
  promote(ref: EntryRef, page: number, nowMs: number): void {
    if (page === 0) return void this.#keys.resident(ref);
    const { live } = this.#pages;
    const resident = live.resident(this.#pages.find(page));
    live.store.entries.setAccessClock(resident, live.access.begin(nowMs));
  }

  /** The length of a page, or 0 if it is cold or does not exist. */
  residentPageBytes(page: number): number {
    const { entries } = this.#pages.live.store;
    const ref = this.#pages.lookup(page);
    return ref === 0 || entries.wide.isCold(ref) ? 0 : entries.valueLength(ref);
  }

  #note(name: ColdName, coldBytes: number): void {
    const id = idOf(name);
    if (this.warmed.has(id)) return;
    this.#journal.preserve(this);
    this.warmed.set(id, { ...name, coldBytes });
  }

  #nameOf(live: LiveEntries, ref: EntryRef): ColdName {
    const { entries } = live.store;
    const buffer = entries.keyBuffer(ref);
    const start = entries.keyStart(ref);
    if (live !== this.#keys) return { page: readPageId(buffer, start), key: NO_KEY, database: 0 };
    const key = Buffer.from(buffer.subarray(start, start + entries.keyLength(ref)));
    return { page: 0, key, database: entries.databaseOf(ref) };
  }
}

function idOf({ page, key, database }: ColdName): string {
  return `${page} ${database} ${key.toString("latin1", 0, COLD_KEY_BYTES_MAX)}`;
}
