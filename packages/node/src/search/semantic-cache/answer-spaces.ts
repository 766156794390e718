/** Where there are answers. A place has a space for each number of dimensions, which is nearly always one. */
import { readAnswerKey, type AnswerPlace } from "./answer-place.ts";
import type { AnswerSpace } from "./answer-space.ts";
import type { PlaceFacts } from "./answers-view.ts";
import { DividedMap } from "./divided-map.ts";
import { NO_ROW } from "./word-rows.ts";
import { SpacesBySize } from "./spaces-by-size.ts";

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
