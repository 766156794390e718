/** The rooms of all types that hold more than one value, and who of them answers for an entry with pages. */
import { assertInvariant } from "../entries/errors.ts";
import type { EntryRef } from "../entries/ports.ts";
import type { CollectionEntries } from "./collection-entries.ts";
import { Hashes } from "./hash/hashes.ts";
import { Lists } from "./list/lists.ts";
import type { PagedValue } from "./paged-value.ts";
import { Sets } from "./set/sets.ts";
import { Sketches } from "./sketches.ts";
import { SortedSets } from "./sorted-set/sorted-sets.ts";
import { Streams } from "./stream/streams.ts";
import { ValueType } from "./value-type.ts";
import { VectorSets } from "./vector-set/vector-sets.ts";

const TYPE_MASK = 0x0f;

export class Collections {
  readonly lists: Lists;
  readonly sets: Sets;
  readonly sortedSets: SortedSets;
  readonly hashes: Hashes;
  readonly streams: Streams;
  readonly sketches: Sketches;
  readonly vectorSets: VectorSets;
  readonly #entries: CollectionEntries;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.lists = new Lists(entries);
    this.sets = new Sets(entries);
    this.sortedSets = new SortedSets(entries);
    this.hashes = new Hashes(entries);
    this.streams = new Streams(entries);
    this.sketches = new Sketches(entries);
    this.vectorSets = new VectorSets(entries);
  }

  /** Of the type of `ref`, which has pages. */
  pagedOf(ref: EntryRef): PagedValue {
    const type = this.#entries.live.store.entries.typeByte(ref) & TYPE_MASK;
    if (type === ValueType.List) return this.lists.paged;
    if (type === ValueType.Set) return this.sets.paged;
    if (type === ValueType.SortedSet) return this.sortedSets.paged;
    if (type === ValueType.Hash) return this.hashes.paged;
    if (type === ValueType.VectorSet) return this.vectorSets.paged;
    assertInvariant(type === ValueType.Stream, "an entry with pages has an unknown type");
    return this.streams.paged;
  }
}
