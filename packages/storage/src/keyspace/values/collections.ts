/** The modules that read and change the values of each type other than strings. */
import type { Journal } from "../journal.ts";
import type { CollectionEntries } from "./collection-entries.ts";
import { Hashes } from "./hash/hashes.ts";
import { Lists } from "./list/lists.ts";
import { Sets } from "./set/sets.ts";
import { Sketches } from "./sketches.ts";
import { SortedSets } from "./sorted-set/sorted-sets.ts";
import { Streams } from "./stream/streams.ts";
import { UnfinishedTrees } from "./unfinished-trees.ts";
import { ValueType } from "./value-type.ts";
import { VectorSets } from "./vector-set/vector-sets.ts";

export class Collections {
  readonly lists: Lists;
  readonly sets: Sets;
  readonly sortedSets: SortedSets;
  readonly hashes: Hashes;
  readonly streams: Streams;
  readonly sketches: Sketches;
  readonly vectorSets: VectorSets;
  readonly unfinished: UnfinishedTrees;

  constructor(entries: CollectionEntries, journal: Journal) {
    this.lists = new Lists(entries);
    this.sets = new Sets(entries);
    this.sortedSets = new SortedSets(entries);
    this.hashes = new Hashes(entries);
    this.streams = new Streams(entries);
    this.sketches = new Sketches(entries);
    this.vectorSets = new VectorSets(entries, journal);
    this.unfinished = new UnfinishedTrees(entries, [
      [ValueType.List, this.lists.paged],
      [ValueType.Set, this.sets.paged],
      [ValueType.SortedSet, this.sortedSets.paged],
      [ValueType.Hash, this.hashes.paged],
      [ValueType.Stream, this.streams.paged],
      [ValueType.VectorSet, this.vectorSets.paged],
    ]);
  }
}
