import { innerEnd, innerPageId } from "./inner-page.ts";
import { writePageId } from "./page-id.ts";
import type { Pages } from "./pages.ts";

/** Copies a page with all pages below it, and returns the number of the copy. */
export function copyPages(pages: Pages, id: number, height: number): number {
  const { entries } = pages.live.store;
  const length = entries.valueLength(pages.find(id));
  const copied = pages.make(length);
  const from = pages.find(id);
  const start = entries.valueStart(from);
  entries.writeValue(pages.find(copied), entries.valueBuffer(from), start, start + length);
  if (height > 0) {
    for (let offset = 0; offset < length;) {
      const page = pages.find(copied);
      const child = innerPageId(entries.valueBuffer(page), entries.valueStart(page) + offset);
      const childCopy = copyPages(pages, child, height - 1);
      const again = pages.find(copied);
      const buffer = entries.valueBuffer(again);
      const first = entries.valueStart(again);
      writePageId(buffer, first + offset, childCopy);
      offset = innerEnd(buffer, first + offset) - first;
    }
  }
  return copied;
}
