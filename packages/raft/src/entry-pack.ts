/**
 * Entries that are kept only for a follower who may fall behind, as bytes. By itself an entry is three objects and memory of its own:
 * the collector moves each twice while clients wait, and looks through its whole heap to give that memory back.
 */
import type { PackedBytes } from "./packed-bytes.ts";
import { EntryKind, type Entry, type Index, type Term } from "./types.ts";

/** Of the data of one entry. Larger ones are few, and to copy one would hold up clients. */
export const PACKED_BYTES_MAX: number = 2 * 1024 * 1024;

export class EntryPack {
  /** Of all that it holds. */
  readonly term: Term;
  readonly #firstIndex: Index;
  readonly #bytes: PackedBytes;
  /** Where in the bytes the data of each entry begins, and that of the last one ends. */
  readonly #starts: number[];

  /** Copies those that it `holds` of some entries which follow each other. */
  constructor(entries: readonly Entry[], bytes: PackedBytes) {
    const { term, index } = entries[0]!;
    this.term = term;
    this.#firstIndex = index;
    this.#bytes = bytes;
    this.#starts = [bytes.end];
    for (const entry of entries) {
      if (this.holds(entry)) bytes.append(entry.data);
      this.#starts.push(bytes.end);
    }
  }

  /** Of an entry that it was made from. */
  holds({ term, kind, data }: Entry): boolean {
    const fits = term === this.term && kind === EntryKind.Normal && data.length <= PACKED_BYTES_MAX;
    return fits && !this.#bytes.isPooled(data);
  }

  /** Where in the bytes its data begins. */
  startOf(index: Index): number {
    return this.#starts[index - this.#firstIndex]!;
  }

  dataBytesAt(index: Index): number {
    return this.startOf(index + 1) - this.startOf(index);
  }

  /** Those from `from` to `to`, both included, all of which it holds. Their data is copied. */
  entries(from: Index, to: Index): Entry[] {
    const start = this.startOf(from);
    const copied = this.#bytes.copy(start, this.startOf(to + 1));
    const entries: Entry[] = [];
    for (let index = from; index <= to; index += 1) {
      const data = copied.subarray(this.startOf(index) - start, this.startOf(index + 1) - start);
      entries.push({ index, term: this.term, kind: EntryKind.Normal, data });
    }
    return entries;
  }
}
