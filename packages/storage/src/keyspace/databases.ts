/** Flushes and swaps whole databases. Inside a request that can be rolled back, neither copies any key. */
import type { ColdSegments } from "./cold/cold-segments.ts";
import type { FlushedKeys } from "./entries/flushed-keys.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { Journal } from "./journal.ts";
import type { Pages } from "./pages/pages.ts";
import { totalBytesOf } from "./sizes.ts";
import type { Collections } from "./values/collections.ts";

export interface DatabasesParts {
  readonly live: LiveEntries;
  readonly pages: Pages;
  readonly segments: ColdSegments;
  readonly flushed: FlushedKeys;
  readonly collections: Collections;
  readonly journal: Journal;
}

export class Databases {
  readonly #parts: DatabasesParts;

  constructor(parts: DatabasesParts) {
    this.#parts = parts;
  }

  clearAll(): void {
    const { live, pages, segments, flushed, collections, journal } = this.#parts;
    // Only the first flush has anything to retain. A later one discards what the request itself has written.
    if (live.epochs.journal !== null) {
      journal.retainedBytes += totalBytesOf(live) + totalBytesOf(pages.live);
      for (const state of [live, pages.live, segments]) journal.preserve(state);
    }
    live.clear();
    segments.clear();
    pages.clear();
    flushed.recount();
    journal.afterCommit(() => collections.vectorSets.changeListener?.allRemoved());
  }

  /** Removes the keys of the selected database. */
  clear(isLazy: boolean): void {
    const { live, flushed, journal } = this.#parts;
    const { entries, index } = live.store;
    const size = index.sizeOf(entries.database);
    if (size === index.size - flushed.count) return this.clearAll();
    const hidden = isLazy || live.epochs.journal !== null ? flushed.emptyDatabase() : undefined;
    if (hidden === undefined) {
      if (size > 0) live.removeAll();
      return;
    }
    this.exchange(entries.database, hidden);
    flushed.recount();
    if (isLazy || size === 0) return;
    // After a rollback the hidden database is empty again.
    journal.afterEnd(() => {
      live.inDatabase(hidden, () => live.removeAll());
      flushed.recount();
    });
  }

  exchange(first: number, second: number): void {
    const { live, collections, journal } = this.#parts;
    const { entries } = live.store;
    entries.exchange(first, second);
    journal.onRollBack(() => entries.exchange(first, second));
    collections.hashes.paged.calendar.exchange(first, second);
  }
}
