/**
 * Small entries that are kept only for a follower who may fall behind, in one piece of memory. By itself an entry is three objects,
 * and each is moved twice by the collector while clients wait.
 */
import { EntryKind, type Entry, type Index, type Term } from "./types.ts";

/** Of the data of one entry. Larger ones are few, and not worth a copy. */
export const PACKED_BYTES_MAX = 4096;

export class EntryPack {
  /** Of all that it holds. */
  readonly term: Term;
  readonly #firstIndex: Index;
  readonly #data: Uint8Array;
  /** Where the data of each entry begins, and that of the last one ends. */
  readonly #starts: Uint32Array;

  /** Copies those that it `holds` of some entries which follow each other. */
  constructor(entries: readonly Entry[]) {
    const { term, index } = entries[0]!;
    this.term = term;
    this.#firstIndex = index;
    this.#starts = new Uint32Array(entries.length + 1);
    let bytes = 0;
    for (const entry of entries) {
      if (this.holds(entry)) bytes += entry.data.length;
      this.#starts[entry.index - index + 1] = bytes;
    }
    this.#data = new Uint8Array(bytes);
    for (const entry of entries) {
      if (this.holds(entry)) this.#data.set(entry.data, this.#starts[entry.index - index]);
    }
  }

  /** Of an entry that it was made from. */
  holds({ term, kind, data }: Entry): boolean {
    return term === this.term && kind === EntryKind.Normal && data.length <= PACKED_BYTES_MAX;
  }

  dataBytesAt(index: Index): number {
    const at = index - this.#firstIndex;
    return this.#starts[at + 1]! - this.#starts[at]!;
  }

  entryAt(index: Index): Entry {
    const at = index - this.#firstIndex;
    const data = this.#data.subarray(this.#starts[at], this.#starts[at + 1]);
    return { index, term: this.term, kind: EntryKind.Normal, data };
  }
}
