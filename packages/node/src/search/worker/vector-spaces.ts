/**
 * The vectors of one thread, in spaces: collections that are searched as a unit. The owner identifies each space by a
 * number (`name`).
 */
import { VectorSpace, type Neighbour } from "../vectors/vector-space.ts";
import type {
  VectorChanges,
  VectorReport,
  VectorRows,
  VectorRequest,
  VectorSearch,
} from "./vector-messages.ts";

export class VectorSpaces {
  /** Holds no empty spaces. */
  readonly #spaces = new Map<number, VectorSpace>();
  readonly #untidy = new Set<VectorSpace>();
  /**
   * Spaces that wait for a review, which checks that their vectors are reachable in the graph. It starts only when no
   * space has indexing work left, because a space with such work is slow to search.
   */
  readonly #unreviewed = new Set<VectorSpace>();
  /** The last space searched while it had indexing work; reset to -1 when any space finishes. */
  #searchedName = -1;
  usedBytes = 0;

  /** The size of the unindexed vectors in the space that `work` will process next. */
  get waitingBytes(): number {
    return this.#next()?.waitingBytes ?? 0;
  }

  /** Prefers a space that is being searched, so that it does not wait behind one that may be loading for hours. */
  #next(): VectorSpace | undefined {
    const searched = this.#spaces.get(this.#searchedName);
    if (searched !== undefined && this.#untidy.has(searched)) return searched;
    const [oldest] = this.#untidy;
    return oldest;
  }

  handle(request: VectorRequest): VectorReport {
    if (request.kind === "search")
      return { kind: "found", id: request.id, numbers: this.find(request.search) };
    let bytes = 0;
    if (request.kind === "change") bytes = this.#take(request.changes);
    else if (request.kind === "rows") bytes = this.#takeRows(request.rows);
    else if (request.kind === "drop") this.drop(request.space);
    else this.clear();
    return { kind: "taken", bytes, usedBytes: this.usedBytes };
  }

  clear(): void {
    this.#spaces.clear();
    this.#untidy.clear();
    this.#unreviewed.clear();
    this.usedBytes = 0;
  }

  /** Does a small step of indexing work. Returns true if there may be more. */
  work(): boolean {
    const space = this.#next();
    if (space === undefined) return this.#review();
    const before = space.usedBytes;
    if (!space.work()) {
      this.#untidy.delete(space);
      this.#unreviewed.add(space);
      this.#searchedName = -1;
    }
    this.usedBytes += space.usedBytes - before;
    return true;
  }

  /** Round-robin, because a space that changes constantly never finishes. */
  #review(): boolean {
    const [space] = this.#unreviewed;
    if (space === undefined) return false;
    this.#unreviewed.delete(space);
    const before = space.usedBytes;
    if (space.review()) this.#unreviewed.add(space);
    this.usedBytes += space.usedBytes - before;
    return this.#unreviewed.size > 0;
  }

  #take({ words, floats }: VectorChanges): number {
    let at = 0;
    for (let word = 0; word < words.length; word += 3) {
      const end = at + words[word + 2];
      this.change(words[word], words[word + 1], floats.subarray(at, end));
      at = end;
    }
    return words.byteLength + floats.byteLength;
  }

  /** Removes a space and returns its vectors. The space must exist, and `work` must never have been called. */
  takeAll(name: number): VectorRows {
    const space = this.#spaces.get(name)!;
    this.drop(name);
    return { space: name, dimensions: space.dimensions, words: space.takeAll() };
  }

  #takeRows({ space: name, dimensions, words }: VectorRows): number {
    const space = this.#spaces.get(name) ?? this.#newSpace(name, dimensions);
    const before = space.usedBytes;
    space.addRows(words);
    this.usedBytes += space.usedBytes - before;
    this.#untidy.add(space);
    return words.byteLength;
  }

  /** An empty vector removes the number. */
  change(name: number, number: number, vector: Float32Array): void {
    const present = this.#spaces.get(name);
    // A restarted thread receives removals of vectors that it never had.
    if (present === undefined && vector.length === 0) return;
    const space = present ?? this.#newSpace(name, vector.length);
    const before = space.usedBytes;
    if (vector.length === 0) space.remove(number);
    else space.add(number, vector);
    this.usedBytes += space.usedBytes - before;
    this.#untidy.add(space);
    if (space.size === 0) this.drop(name);
  }

  drop(name: number): void {
    const space = this.#spaces.get(name);
    if (space === undefined) return;
    this.usedBytes -= space.usedBytes;
    this.#spaces.delete(name);
    this.#unreviewed.delete(space);
    this.#untidy.delete(space);
  }

  #newSpace(name: number, dimensions: number): VectorSpace {
    const space = new VectorSpace(dimensions, undefined, true);
    this.#spaces.set(name, space);
    this.usedBytes += space.usedBytes;
    return space;
  }

  get count(): number {
    return this.#spaces.size;
  }

  sizeOf(name: number): number {
    return this.#spaces.get(name)?.size ?? 0;
  }

  /** Returns vector numbers, best first. */
  find(search: VectorSearch): Uint32Array {
    const space = this.#spaces.get(search.space);
    if (space === undefined) return new Uint32Array(0);
    if (this.#untidy.has(space)) this.#searchedName = search.space;
    if (search.kind === "some") return Uint32Array.from(space.some(search.count));
    if (search.kind === "within") return idsOf(space.within(search.query, search.similarityMin));
    if (search.kind === "rivals") return idsOf(space.rivals(search.query, search.count));
    return idsOf(space.nearest(search.query, search.count, search.similarityMin));
  }
}

function idsOf(neighbours: readonly Neighbour[]): Uint32Array {
  return Uint32Array.from(neighbours, ({ id }) => id);
}
