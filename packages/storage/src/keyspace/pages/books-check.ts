/** Validates the metadata page (page 0) and the deleted trees that it lists. Used after a restore and in tests. */
import { KeyspaceError } from "../entries/errors.ts";
import { innerEnd, INNER_HEAD_BYTES, innerPageId } from "./inner-page.ts";
import { PAGE_ID_BYTES, readPageId } from "./page-id.ts";
import { BOOKS, BURIED_BYTES, isCalendarPage, type Pages } from "./pages.ts";

/** Throws TREE_BROKEN, or returns the number of pages that no collection owns: the metadata page and those of deleted trees. */
export function checkBooks(pages: Pages): number {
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

/** The highest page number in use, apart from the reserved calendar pages. */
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
