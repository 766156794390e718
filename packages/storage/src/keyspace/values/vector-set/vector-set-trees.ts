/** Frees, copies, measures and validates the trees of vector sets. */
import type { EntryMeasure } from "../../entries/entry-measure.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { EntryRef } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { checkTree } from "../../pages/tree-check.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import { treeBytes } from "../../pages/tree-size.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { placesOf, type PagedValue, type TreePlace } from "../paged-value.ts";
import { ROW_HEAD_BYTES, ROW_ID_BYTES, rowIdAt } from "./vector-row.ts";
import {
  Quantization,
  VECTOR_SET_HEAD_BYTES,
  vectorBytes,
  VectorSetHead,
} from "./vector-set-head.ts";

const NAME_LEAF_BYTES = 1000;
/**
 * Leaves are large, because rows (elements with their vectors) are long and a nearest-neighbour search reads them
 * sequentially.
 */
const ROW_LEAF_BYTES = 8000;

export class VectorSetTrees implements PagedValue {
  readonly layout: readonly TreePlace[];
  readonly names: PageTree;
  readonly rows: PageTree;
  readonly #entries: CollectionEntries;
  readonly #head: VectorSetHead = new VectorSetHead();

  constructor(entries: CollectionEntries) {
    const { pages } = entries;
    this.#entries = entries;
    this.names = new PageTree(pages, {
      element: "pair",
      valueBytes: ROW_ID_BYTES,
      leafBytesMax: NAME_LEAF_BYTES,
    });
    this.rows = new PageTree(pages, {
      element: "pair",
      keyBytesMin: ROW_ID_BYTES,
      leafBytesMax: ROW_LEAF_BYTES,
    });
    this.layout = placesOf([this.names, this.rows]);
  }

  /** Assigns a new `uid`, because the sender's may already be in use here. */
  imported(ref: EntryRef): void {
    const { live } = this.#entries;
    const head = this.#head.read(live, ref);
    head.uid = head.rows.id;
    head.write(live);
  }

  release(ref: EntryRef): void {
    const { names, rows } = this.#head.read(this.#entries.live, ref);
    this.names.free(names);
    this.rows.free(rows);
  }

  separate(ref: EntryRef): void {
    const { live } = this.#entries;
    const head = this.#head.read(live, ref);
    this.names.copy(head.names);
    this.rows.copy(head.rows);
    // Page numbers are never reused, so this one distinguishes the copy from all other sets.
    head.uid = head.rows.id;
    head.write(live);
  }

  check(ref: EntryRef): number {
    const { live, pages } = this.#entries;
    demand(live.store.entries.valueLength(ref) === VECTOR_SET_HEAD_BYTES, "its head is cut");
    const head = this.#head.read(live, ref);
    demand(head.quantization <= Quantization.Bit && head.dimensions > 0, "its form is unknown");
    demand(head.names.count === head.rows.count && head.rows.count > 0, "it counts wrongly");
    const count =
      checkTree(pages, this.names.shape, head.names) + checkTree(pages, this.rows.shape, head.rows);
    this.#checkRows(head);
    return count;
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    const { live, pages } = this.#entries;
    const { names, rows } = this.#head.read(live, ref);
    return (
      treeBytes(pages, this.names.shape, names, measure) +
      treeBytes(pages, this.rows.shape, rows, measure)
    );
  }

  /** Verifies that each row is complete and that its name maps to its ID. */
  #checkRows(head: VectorSetHead): void {
    const rows = new TreeCursor(this.#entries.pages, this.rows.shape, head.rows);
    const vector = ROW_HEAD_BYTES + vectorBytes(head);
    let attributes = 0;
    let id = 0;
    for (rows.toRank(0); rows.isAtElement; rows.next()) {
      const { buffer, keyStart, keyEnd, valueStart, valueEnd } = rows.at;
      demand(keyEnd - keyStart === ROW_ID_BYTES, "an id is cut");
      const name = valueStart + vector;
      demand(name < valueEnd && endAt(buffer, name) <= valueEnd, "an element is cut");
      const start = startAt(buffer, name);
      demand(
        this.names.find(head.names, buffer, start, start + lengthAt(buffer, name)) &&
          startsWith(this.names.at.buffer, this.names.at.valueStart, buffer, keyStart, keyEnd),
        "a name leads to another element",
      );
      if (endAt(buffer, name) < valueEnd) attributes += 1;
      id = rowIdAt(buffer, keyStart);
    }
    demand(id <= head.newestId && attributes === head.attributes, "it counts wrongly");
  }
}

function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("TREE_BROKEN", `the pages of a vector set: ${reason}`);
}
