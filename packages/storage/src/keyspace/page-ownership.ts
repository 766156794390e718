/**
 * Checks that each page (a B+ tree node of a large collection) belongs to exactly one collection, and restores that rule in a
 * snapshot that breaks it.
 */
import { KeyspaceError, treeProblem } from "./entries/errors.ts";
import type { EntryRef } from "./entries/ports.ts";
import { HAS_PAGES, type LiveEntries } from "./entries/live-entries.ts";
import { type Pages, BOOKS, BURIED_BYTES, isCalendarPage } from "./pages/pages.ts";
import type { Collections } from "./values/collections.ts";
import { pagedValueOf } from "./values/stored-types.ts";
import { STRING_TYPE_BYTE } from "./values/strings.ts";
import { innerEnd, INNER_HEAD_BYTES, innerPageId } from "./pages/inner-page.ts";
import { PAGE_ID_BYTES, readPageId } from "./pages/page-id.ts";

/**
 * Makes a restored snapshot consistent. Invalid collections are passed to `onInvalid` and removed. Everything that is derived from
 * the collections is rebuilt if any part of it is wrong.
 */
export function settleRestoredPages(
  keys: LiveEntries,
  pages: Pages,
  collections: Collections,
  onInvalid: (ref: EntryRef, problem: string) => void,
): void {
  const isConsistent = (): boolean =>
    treeProblem(() => checkPages(keys, pages, collections)) === null;
  if (isConsistent() || (collections.streams.repairStale() && isConsistent())) return;
  const hashes = collections.hashes.paged;
  const { listsAll } = hashes;
  hashes.listsAll = false;
  const { index, entries } = keys.store;
  const owned = new Set<number>();
  const invalid: (readonly [EntryRef, string])[] = [];
  index.walk(0, Infinity, (ref) => {
    const typeByte = entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) === 0) return true;
    const ids: number[] = (pages.checked = []);
    const problem =
      treeProblem(() => pagedValueOf(collections, typeByte).check(ref)) ??
      (ids.some((id) => owned.has(id)) ? "it shares a page with another collection" : null);
    if (problem === null) for (const id of ids) owned.add(id);
    else invalid.push([ref, problem]);
    return true;
  });
  pages.checked = null;
  for (const [ref, problem] of invalid) {
    onInvalid(ref, problem);
    // As a string, the entry is removed without a walk through its broken trees.
    entries.setTypeByte(ref, STRING_TYPE_BYTE);
    keys.removeEntry(ref);
  }
  pages.keepOnly(owned);
  hashes.listsAll = true;
  hashes.listsAll = listsAll;
}

/** Throws TREE_BROKEN unless the pages are consistent. */
export function checkPages(keys: LiveEntries, pages: Pages, collections: Collections): void {
  if (pages.count === 0) return;
  const { index, entries } = keys.store;
  // Nothing is looked up in a tree before that tree has been verified.
  let owned = checkMetadata(pages) + collections.hashes.paged.calendar.checkPages();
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

/**
 * Validates the metadata page (page 0) and the deleted trees that it lists. Used after a restore and in tests.
 * Throws TREE_BROKEN, or returns the number of pages that no collection owns: the metadata page and those of deleted trees.
 */
export function checkMetadata(pages: Pages): number {
  const books = pages.lookup(BOOKS);
  if (books === 0) return 0;
  const { entries } = pages.live.store;
  const length = entries.valueLength(books);
  demand(length >= PAGE_ID_BYTES && (length - PAGE_ID_BYTES) % BURIED_BYTES === 0, "are cut");
  const start = entries.valueStart(books);
  const buffer = entries.valueBuffer(books);
  demand(readPageId(buffer, start) > newestOf(pages), "give a number twice");
  let count = 1;
  for (let at = start + PAGE_ID_BYTES; at < start + length; at += BURIED_BYTES) {
    count += countBelow(pages, readPageId(buffer, at), buffer[at + PAGE_ID_BYTES]);
    demand(count <= pages.count, "have a page twice");
  }
  return count;
}

/** The highest page number in use, apart from the numbers reserved for the calendar, the index of hash field expiries. */
function newestOf(pages: Pages): number {
  const { entries, index } = pages.live.store;
  let newest = 0;
  index.walk(0, Infinity, (ref) => {
    const id = readPageId(entries.keyBuffer(ref), entries.keyStart(ref));
    if (!isCalendarPage(id)) newest = Math.max(newest, id);
    return true;
  });
  return newest;
}

/** Counts the pages of a subtree. The total number of pages bounds the loop, so a cycle cannot make it run forever. */
function countBelow(pages: Pages, root: number, rootHeight: number): number {
  const { entries } = pages.live.store;
  const left = [{ id: root, height: rootHeight }];
  let count = 0;
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    count += 1;
    const ref = pages.lookup(next.id);
    demand(ref !== 0 && count + left.length <= pages.count, "name a page that is missing");
    if (next.height === 0) continue;
    demand(!entries.wide.isCold(ref), "name an inner page that is cold");
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    for (let at = start; at < end; at = innerEnd(buffer, at)) {
      demand(at + INNER_HEAD_BYTES < end && innerEnd(buffer, at) <= end, "name a page that is cut");
      left.push({ id: innerPageId(buffer, at), height: next.height - 1 });
    }
  }
  return count;
}

function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("TREE_BROKEN", `the books of the pages ${reason}`);
}
