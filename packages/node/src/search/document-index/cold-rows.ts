/**
 * The fields that an aggregation has extracted from cold documents in its earlier attempts. With them, it needs each document only
 * once, and so can read more than it may pin. A cold value never changes in its place, so nothing is ever invalidated.
 */
import type { ColdPlace } from "@ferrite/storage";
import type { DiskWait } from "../../engine/commands/views/cold-keys.ts";
import type { ColdRow, ColdRowsView } from "../../engine/commands/views/document-search-view.ts";

/** About what V8 needs for a row and its name, besides the values. */
const ROW_BYTES = 256;

export class ColdRows implements ColdRowsView {
  readonly #wait: DiskWait;
  readonly #rows = new Map<string, ColdRow>();
  #bytes = 0;

  constructor(wait: DiskWait) {
    this.#wait = wait;
  }

  get(loader: string, place: ColdPlace): ColdRow | undefined {
    return this.#rows.get(nameOf(loader, place));
  }

  keep(loader: string, place: ColdPlace, row: ColdRow, bytesMax: number): void {
    const bytes = this.#bytes + ROW_BYTES + row.keptBytes;
    if (bytes > bytesMax) return;
    this.#bytes = bytes;
    this.#rows.set(nameOf(loader, place), row);
    this.#wait.consumed(place);
  }
}

function nameOf(loader: string, { segmentId, offsetBytes }: ColdPlace): string {
  return `${loader} ${segmentId} ${offsetBytes}`;
}
