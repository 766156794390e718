/**
 * Selects the documents that statistics cover: those that the user may read and this shard owns. No score or count may
 * depend on any other document.
 */
import type { MapEntry } from "@ferrite/storage";
import { SEEK_NS, WALK_NS } from "../../engine/commands/costs.ts";
import type { SearchContext } from "../../engine/commands/views/document-search-view.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { IndexContents } from "./index-contents.ts";
import { idAt, runWithPrefix, type IdRun } from "./postings.ts";

/** What one command of one client may see of an index. */
export class IndexAccess {
  /** Null: every key of the index is readable and owned by this shard. */
  readonly mayRead: ((key: string) => boolean) | null;
  /** Whether the index can have documents that the user may not read. */
  readonly isRestricted: boolean;
  readonly #context: SearchContext;
  /** Only keys with these prefixes can be readable. */
  readonly #prefixes: readonly string[];
  readonly #coversPrefix: (prefix: string) => boolean;

  /** A context without a user may read no key. */
  constructor(context: SearchContext, command: string, { name, prefixes }: IndexDefinition) {
    const { reader, slots } = context;
    const mayRead =
      reader?.searchableKeys === undefined ? () => false : reader.searchableKeys(command, name);
    const readable = mayRead && reader?.searchablePrefixes?.(command, name, prefixes);
    this.isRestricted = readable !== null;
    this.mayRead = this.isRestricted || slots?.hasHiddenKeys === true ? mayRead : null;
    this.#context = context;
    this.#prefixes = readable ?? prefixes;
    this.#coversPrefix = (prefix) =>
      !this.isRestricted || reader?.searchablePrefixes?.(command, name, [prefix]) === null;
  }

  /** `isCounted` is indexed by document ID, and null if every document counts. */
  documentsOf(contents: IndexContents): {
    readonly isCounted: Uint8Array | null;
    readonly documentCount: number;
    readonly totalLength: number;
  } {
    const { lengths } = contents;
    if (this.mayRead === null) {
      const { documentCount, totalLength } = contents;
      return { isCounted: null, documentCount, totalLength };
    }
    this.#context.budget?.require(0, lengths.length);
    const isCounted = new Uint8Array(lengths.length);
    let [documentCount, totalLength] = [0, 0];
    this.forEachReadable(contents.ids, ({ buffer, valueStart }) => {
      const id = idAt(buffer, valueStart);
      isCounted[id] = 1;
      documentCount++;
      totalLength += lengths[id];
    });
    return { isCounted, documentCount, totalLength };
  }

  /** Visits the readable keys of a map once each, in their order. It walks only the user's own prefixes. */
  forEachReadable(map: IdRun["map"], visit: (entry: MapEntry) => void): void {
    const { budget, slots } = this.#context;
    let done = 0;
    for (const prefix of this.#prefixes.toSorted()) {
      const run = runWithPrefix(map, prefix);
      const start = Math.max(run.start, done);
      if (start >= run.end) continue;
      done = run.end;
      const mayRead =
        this.#coversPrefix(prefix) && slots?.hasHiddenKeys !== true ? null : this.mayRead;
      budget?.require(SEEK_NS + (run.end - start) * (mayRead === null ? 1 : 4) * WALK_NS, 0);
      for (let rank = start; rank < run.end; rank++) {
        const entry = (rank === start ? map.at(start) : map.next())!;
        if (mayRead === null || mayRead(byteString(entry.buffer, entry.keyStart, entry.keyEnd)))
          visit(entry);
      }
    }
  }
}
