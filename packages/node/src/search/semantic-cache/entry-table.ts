/**
 * The table of cache entries, without texts or vectors. It takes 64 bytes per entry, outside the JavaScript heap.
 *
 *   row, 14 32-bit words:   id (4) | space | since | by id (3) | by question (3) | of its space (2)
 *
 * A space holds the entries of one namespace that have the same dimensions. The last three groups are the row's links
 * in two hash indexes (`RowTrees`) and in its space's list. The row number also identifies the entry's vector. Rows of
 * deleted entries are reused.
 */
import { escaped, namespacePrefix, type CacheNamespace } from "./cache-namespace.ts";
import { CacheSpaces, type CacheSpace } from "./cache-spaces.ts";
import { textHash } from "./question.ts";
import { compareTexts, ID_WORDS, idHash, RowIds } from "./row-ids.ts";
import { RowTrees } from "./row-trees.ts";
import { NO_ROW, WordRows } from "./word-rows.ts";

/** This word is 0 in a free row. */
const SPACE = ID_WORDS;
/** The table's `time` when the entry was added. In a free row, the next free row. */
const SINCE = SPACE + 1;
const BY_ID = SINCE + 1;
const BY_QUESTION = BY_ID + 3;
/** The entries of a space form a doubly linked list, oldest first. */
const NEXT = BY_QUESTION + 3;
const PREVIOUS = NEXT + 1;
const WORDS = PREVIOUS + 1;
/** No question has this hash. */
const NO_QUESTION = 0xffff_ffff;

export class CacheEntryTable {
  readonly spaces: CacheSpaces = new CacheSpaces();
  readonly #rows = new WordRows(WORDS);
  readonly #ids = new RowIds(this.#rows);
  readonly #byId = new RowTrees(this.#rows, BY_ID, (one, other) =>
    this.#compare(one, this.spaceOf(other).prefix, this.idOf(other)),
  );
  readonly #byQuestion = new RowTrees(this.#rows, BY_QUESTION, (one, other) =>
    this.#ids.compare(other, one),
  );
  count = 0;
  #firstFree = NO_ROW;
  /** A logical clock that counts added entries and wraps at 2^32. */
  time = 0;

  /** Follows the peak entry count. Excludes namespaces and IDs that are not UUIDs. */
  get usedBytes(): number {
    return this.#rows.usedBytes + this.#byId.usedBytes + this.#byQuestion.usedBytes;
  }

  /** Returns the entry's row, or NO_ROW. `prefix` is the key prefix of its namespace. */
  find(prefix: string, id: string): number {
    const row = this.#byId.first(idHash(id), (other) => this.#compare(other, prefix, id) < 0);
    return row !== NO_ROW && this.#compare(row, prefix, id) === 0 ? row : NO_ROW;
  }

  /** Adds an entry that is not in the table. `question` comes from `plainQuestion`, or is null if too long. */
  add(
    prefix: string,
    id: string,
    about: { readonly dimensions: number; readonly question: string | null },
  ): number {
    const row = this.#take();
    this.time = (this.time + 1) >>> 0;
    this.#ids.set(row, id);
    const space = this.spaces.enter(prefix, about.dimensions);
    this.#rows.set(row, SPACE, space.number);
    this.#rows.set(row, SINCE, this.time);
    this.#link(space, space.last, row);
    this.#link(space, row, NO_ROW);
    this.#byId.add(row, idHash(id));
    if (about.question === null) this.#rows.set(row, BY_QUESTION, NO_QUESTION);
    else this.#byQuestion.add(row, textHash(prefix + about.question));
    return row;
  }

  remove(row: number): void {
    // Must come first: the trees locate the row by its ID and namespace.
    this.#byId.remove(row);
    if (this.#rows.get(row, BY_QUESTION) !== NO_QUESTION) this.#byQuestion.remove(row);
    const space = this.spaceOf(row);
    this.#link(space, this.#rows.get(row, PREVIOUS), this.after(row));
    this.spaces.leave(space);
    this.#ids.forget(row);
    this.#rows.set(row, SPACE, 0);
    this.#rows.set(row, SINCE, this.#firstFree);
    this.#firstFree = row;
    this.count--;
  }

  /** Whether the row holds an entry of `space` that already existed at `time`. */
  wasThere(row: number, space: CacheSpace, time: number): boolean {
    const isOfSpace = this.spaces.byNumber(this.#rows.get(row, SPACE)) === space;
    return isOfSpace && ((time - this.#rows.get(row, SINCE)) | 0) >= 0;
  }

  /** The next newer entry of the same space, or NO_ROW. */
  after(row: number): number {
    return this.#rows.get(row, NEXT);
  }

  spaceOf(row: number): CacheSpace {
    return this.spaces.byNumber(this.#rows.get(row, SPACE))!;
  }

  idOf(row: number): string {
    return this.#ids.get(row);
  }

  keyOf(row: number): string {
    return this.spaceOf(row).prefix + escaped(this.idOf(row));
  }

  /** The rows with this ID, in any namespace. */
  *byId(id: string): Generator<number> {
    const trees = this.#byId;
    for (let row = trees.first(idHash(id)); row !== NO_ROW; row = trees.after(row)) {
      if (this.idOf(row) === id) yield row;
    }
  }

  /** The rows for a question from `plainQuestion`, newest (greatest ID) first. May include hash collisions. */
  *byQuestion(place: CacheNamespace, question: string): Generator<number> {
    const trees = this.#byQuestion;
    const prefix = namespacePrefix(place);
    const hash = textHash(prefix + question);
    for (let row = trees.first(hash); row !== NO_ROW; row = trees.after(row)) {
      if (this.spaceOf(row).prefix === prefix) yield row;
    }
  }

  #compare(row: number, prefix: string, id: string): number {
    return compareTexts(this.spaceOf(row).prefix, prefix) || compareTexts(this.idOf(row), id);
  }

  /** Makes two rows neighbours in the list of their space. NO_ROW stands for an end of the list. */
  #link(space: CacheSpace, previous: number, next: number): void {
    if (previous === NO_ROW) space.first = next;
    else this.#rows.set(previous, NEXT, next);
    if (next === NO_ROW) space.last = previous;
    else this.#rows.set(next, PREVIOUS, previous);
  }

  #take(): number {
    this.count++;
    const row = this.#firstFree;
    // If no row is free, all rows up to the count are in use.
    if (row === NO_ROW) return this.count;
    this.#firstFree = this.#rows.get(row, SINCE);
    return row;
  }
}
