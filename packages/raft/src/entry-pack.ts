/**
 * Compact storage for applied entries, which are kept only for lagging followers. An unpacked entry is three objects and its own
 * buffer. The garbage collector moves each object twice while clients wait, and needs a full collection to free the buffer.
 */
import type { PackedBytes } from "./packed-bytes.ts";
import { EntryKind, type Entry, type Index, type Term } from "./types.ts";

/** Entries with more data stay unpacked. They are rare, and copying one would delay clients. */
export const PACKED_BYTES_MAX: number = 2 * 1024 * 1024;

export class EntryPack {
  /** All entries in a pack have the same term. */
  readonly term: Term;
  readonly #firstIndex: Index;
  readonly #bytes: PackedBytes;
  /** The start offset of each entry's data in `#bytes`, followed by the end offset of the last. */
  readonly #starts: number[];

  /** `entries` must be consecutive. Only those for which `holds` is true are copied. */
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

  /** Whether the pack stores this entry, which must be one of those passed to the constructor. */
  holds({ term, kind, data }: Entry): boolean {
    const fits = term === this.term && kind === EntryKind.Normal && data.length <= PACKED_BYTES_MAX;
    return fits && !this.#bytes.isPooled(data);
  }

  /** The offset of the entry's data in the packed bytes. */
  startOf(index: Index): number {
    return this.#starts[index - this.#firstIndex]!;
  }

  dataBytesAt(index: Index): number {
    return this.startOf(index + 1) - this.startOf(index);
  }

  /** Returns copies of the entries from `from` to `to` inclusive. The pack must hold all of them. */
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
