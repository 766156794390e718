/** Where there are answers. A place has a space for each number of dimensions, which is nearly always one. */
import { readAnswerKey, type AnswerPlace } from "./answer-place.ts";
import type { PlaceFacts } from "./answers-view.ts";
import { NO_ROW } from "./word-rows.ts";
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";

/** Answers that can be compared with each other: those of a place with as many dimensions. */
export interface AnswerSpace {
  /** From 1 on. Another space may get it when this one is empty. */
  readonly number: number;
  /** What the keys of its place begin with; see `placePrefix`. */
  readonly prefix: string;
  readonly dimensions: number;
  count: number;
  /** Another one of the same place. */
  other: AnswerSpace | null;
  /** The oldest and the youngest of its answers, as rows of the table; see SpaceRows. */
  first: number;
  last: number;
  /** Others with as many answers; see SpacesBySize. */
  nextOfSize: AnswerSpace | null;
  previousOfSize: AnswerSpace | null;
  /** The oldest answer whose vector the thread is still to be sent, or NO_ROW; see VectorFeeder. */
  unsent: number;
  /** Which thread was sent the older ones. */
  thread: number;
  /** It stands in line to be sent, and who comes next. */
  isInLine: boolean;
  nextInLine: AnswerSpace | null;
}

export class AnswerSpaces {
  /** None is empty. */
  readonly #byPrefix = new DividedMap<AnswerSpace>();
  readonly #byNumber: (AnswerSpace | null)[] = [null];
  readonly #freeNumbers: number[] = [];
  readonly #bySize = new SpacesBySize();

  get count(): number {
    return this.#byNumber.length - 1 - this.#freeNumbers.length;
  }

  get placeCount(): number {
    return this.#byPrefix.size;
  }

  /** No space has a greater number. */
  get lastNumber(): number {
    return this.#byNumber.length - 1;
  }

  byNumber(number: number): AnswerSpace | null {
    return this.#byNumber[number];
  }

  find(prefix: string, dimensions: number): AnswerSpace | null {
    let space = this.#byPrefix.get(prefix) ?? null;
    while (space !== null && space.dimensions !== dimensions) space = space.other;
    return space;
  }

  /** There is one answer more. */
  enter(prefix: string, dimensions: number): AnswerSpace {
    const space = this.find(prefix, dimensions) ?? this.#open(prefix, dimensions);
    space.count++;
    this.#bySize.changed(space, space.count - 1);
    return space;
  }

  /** There is one answer less. */
  leave(space: AnswerSpace): void {
    space.count--;
    this.#bySize.changed(space, space.count + 1);
    if (space.count > 0) return;
    this.#byNumber[space.number] = null;
    this.#freeNumbers.push(space.number);
    const others = this.#of(space.prefix).filter((other) => other !== space);
    for (const [place, other] of others.entries()) other.other = others[place + 1] ?? null;
    if (others.length > 0) this.#byPrefix.set(space.prefix, others[0]);
    else this.#byPrefix.delete(space.prefix);
  }

  /** Of the embeddings that most answers of a place have; null: it has no answers. */
  dimensionsOf(prefix: string): number | null {
    const spaces = this.#of(prefix);
    return spaces.length === 0 ? null : largestOf(spaces).dimensions;
  }

  facts(prefix: string): PlaceFacts | null {
    const spaces = this.#of(prefix);
    if (spaces.length === 0) return null;
    const count = spaces.reduce((sum, space) => sum + space.count, 0);
    return { place: placeOf(prefix), dimensions: largestOf(spaces).dimensions, count };
  }

  /** The largest first, made one at a time. */
  *places(): Generator<PlaceFacts> {
    for (const space of this.#bySize) {
      if (space === largestOf(this.#of(space.prefix))) yield this.facts(space.prefix)!;
    }
  }

  #of(prefix: string): AnswerSpace[] {
    const spaces: AnswerSpace[] = [];
    let space = this.#byPrefix.get(prefix) ?? null;
    while (space !== null) {
      spaces.push(space);
      space = space.other;
    }
    return spaces;
  }

  #open(prefix: string, dimensions: number): AnswerSpace {
    const number = this.#freeNumbers.pop() ?? this.#byNumber.length;
    const other = this.#byPrefix.get(prefix) ?? null;
    const space: AnswerSpace = {
      number,
      prefix,
      dimensions,
      count: 0,
      other,
      first: NO_ROW,
      last: NO_ROW,
      nextOfSize: null,
      previousOfSize: null,
      unsent: NO_ROW,
      thread: 0,
      isInLine: false,
      nextInLine: null,
    };
    this.#byNumber[number] = space;
    this.#byPrefix.set(prefix, space);
    return space;
  }
}

function largestOf(spaces: readonly AnswerSpace[]): AnswerSpace {
  return spaces.reduce((largest, space) => {
    const isSmaller = space.count < largest.count;
    const isLater = space.count === largest.count && space.dimensions > largest.dimensions;
    return isSmaller || isLater ? largest : space;
  });
}

function placeOf(prefix: string): AnswerPlace {
  return readAnswerKey(prefix)!.place;
}

const PARTS = 1024;

/** A map by texts that grows a part at a time. One with a million entries that grows at once holds up everybody for a tenth of a second. */
class DividedMap<Value> {
  readonly #parts: (Map<string, Value> | undefined)[] = Array.from({ length: PARTS });
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: string): Value | undefined {
    return this.#parts[partOf(key)]?.get(key);
  }

  set(key: string, value: Value): void {
    const part = (this.#parts[partOf(key)] ??= new Map<string, Value>());
    this.#size -= part.size;
    part.set(key, value);
    this.#size += part.size;
  }

  delete(key: string): void {
    if (this.#parts[partOf(key)]?.delete(key) === true) this.#size--;
  }
}

/** Names of places differ near their end, if anywhere. */
function partOf(key: string): number {
  let hash = key.length;
  for (let at = Math.max(0, key.length - HASHED_LENGTH); at < key.length; at++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0;
  }
  return (hash ^ (hash >>> 15)) & (PARTS - 1);
}

const HASHED_LENGTH = 24;

/**
 * Spaces in the order of how many answers they have. They are never sorted: there can be a million spaces, and then there are few sizes.
 * Those of one size are linked with each other, as a set of a million takes long to grow.
 */
class SpacesBySize {
  /** The one that came last to each size. */
  readonly #bySize = new ReleasingMap<number, AnswerSpace>();

  /** `space` had `before` answers, and has another number now; 0 is none. */
  changed(space: AnswerSpace, before: number): void {
    if (before > 0) this.#unlink(space, before);
    if (space.count > 0) this.#link(space);
  }

  /** The largest first. */
  *[Symbol.iterator](): Generator<AnswerSpace> {
    const sizes = [...this.#bySize.keys()].sort((one, other) => other - one);
    for (const size of sizes) {
      let space = this.#bySize.get(size) ?? null;
      while (space !== null) {
        yield space;
        space = space.nextOfSize;
      }
    }
  }

  #link(space: AnswerSpace): void {
    const next = this.#bySize.get(space.count) ?? null;
    if (next !== null) next.previousOfSize = space;
    space.nextOfSize = next;
    space.previousOfSize = null;
    this.#bySize.set(space.count, space);
  }

  #unlink(space: AnswerSpace, size: number): void {
    const { nextOfSize: next, previousOfSize: previous } = space;
    if (next !== null) next.previousOfSize = previous;
    if (previous !== null) previous.nextOfSize = next;
    else if (next !== null) this.#bySize.set(size, next);
    else this.#bySize.delete(size);
  }
}
