/** Checks that each page belongs to exactly one collection. Both functions throw TREE_BROKEN otherwise. */
import { KeyspaceError } from "./entries/errors.ts";
import { HAS_PAGES, type LiveEntries } from "./entries/live-entries.ts";
import { checkBooks } from "./pages/books-check.ts";
import type { Pages } from "./pages/pages.ts";
import type { Collections } from "./values/collections.ts";
import { pagedValueOf } from "./values/stored-types.ts";

/** For a restored snapshot, whose stale streams are repaired if necessary. */
export function checkRestoredPages(
  keys: LiveEntries,
  pages: Pages,
  collections: Collections,
): void {
  try {
    checkPages(keys, pages, collections);
  } catch (error) {
    if (!collections.streams.mendStale()) throw error;
    checkPages(keys, pages, collections);
  }
}

export function checkPages(keys: LiveEntries, pages: Pages, collections: Collections): void {
  if (pages.count === 0) return;
  const { index, entries } = keys.store;
  // Nothing is looked up in a tree before that tree has been verified.
  let owned = checkBooks(pages) + collections.hashes.paged.calendar.checkPages();
  index.walk(0, Infinity, (ref) => {
    const typeByte = entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) !== 0) owned += pagedValueOf(collections, typeByte).check(ref);
    return true;
  });
  collections.hashes.paged.checkListings();
  if (owned !== pages.count) {
    throw new KeyspaceError("TREE_BROKEN", "there are pages that belong to no collection");
  }
}
