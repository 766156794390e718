/** A best-first search along the links of a graph. */
import { CODE_STEP, type CompactQuery } from "./compact-vector.ts";
import { LIVING, type GraphLinks, type GraphRows } from "./graph-rows.ts";
import { LeastHeap, NearestFew } from "../../engine/vectors/nearest-few.ts";
import { LISTED_MAX } from "./memory-map.ts";
import { SAMPLE_BYTES, SAMPLE_STRIDE_BYTES } from "./row-form.ts";

const ROUNDS_MAX = 255;
/** The minimum steps before stopping early, because the first ones may have led into another cluster. */
const STEPS_MIN = 64;
/**
 * After that, the walk stops when all remaining candidates are farther than the best by this factor, plus a margin for
 * quantization error. Distance is 1 - cosine.
 */
const FAR_FACTOR = 1.5;
const FAR_MORE = 0.02;
/** Above this many dimensions, the margin shrinks with their square root. */
const FAR_MORE_DIMENSIONS = 384;

export class GraphWalk {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  /** The frontier, keyed by negated similarity so that the best is first. */
  readonly #ahead = new LeastHeap();
  /** The round in which each slot was last visited. */
  #seen = new Uint8Array(0);
  #round = 0;
  /** The beam: the best rows so far, at least as many as are wanted. */
  #held = new NearestFew();
  readonly #more = this.#held;
  /** Scores below this are far behind the best live row. It derives from that row's score and the offset. */
  #far = -Infinity;
  #farOffset = Infinity;
  #best = -Infinity;
  /** The rows that the first `STEPS_MIN` steps can reach. It has capacity 0 if the walk never stops early. */
  readonly #first = new NearestFew();
  readonly #sieve = new RowPrefilter();

  constructor(rows: GraphRows, links: GraphLinks) {
    this.#rows = rows;
    this.#links = links;
  }

  get usedBytes(): number {
    return this.#seen.byteLength;
  }

  /**
   * The query must already be loaded into the rows' memory. Tombstones are traversed without limit. The walk ends when
   * the frontier is worse than the `held` best live rows, or far worse than the best if only that matters.
   */
  nearest(query: CompactQuery, entries: NearestFew, held: number, found: NearestFew): void {
    this.#begin(query);
    this.#held = held > found.capacity ? this.#more.reset(held) : found;
    for (let place = 0; place < entries.size; place++) {
      const slot = entries.items[place];
      this.#seen[slot] = this.#round;
      this.#meet(slot, entries.similarities[place], found);
    }
    const { listed, scores, similarities } = this.#rows.memory;
    for (let steps = 0; this.#ahead.size > 0; steps++) {
      if (steps === STEPS_MIN) this.#first.reset(0);
      const least = Math.max(this.#held.worst, Math.min(this.#far, this.#first.worst));
      if (-this.#ahead.keys[0] < least) break;
      const slot = this.#ahead.items[0];
      this.#ahead.shift();
      const floor = Math.min(least, found.worst);
      const count = this.#sift(this.#listUnseen(slot), floor);
      if (count === 0) continue;
      similarities.scoreListed(count);
      for (let place = 0; place < count; place++) {
        if (scores[place] > floor) this.#meet(listed[place], scores[place], found);
      }
    }
  }

  /** Call after `nearest` to score live rows that it may not have reached. */
  lookAt(slots: Iterable<number>, found: NearestFew): void {
    const { listed } = this.#rows.memory;
    let count = 0;
    for (const slot of slots) {
      if (this.#seen[slot] !== this.#round) listed[count++] = slot;
      if (count < LISTED_MAX) continue;
      this.#offerListed(count, found);
      count = 0;
    }
    if (count > 0) this.#offerListed(count, found);
  }

  #offerListed(count: number, found: NearestFew): void {
    const { listed, scores, similarities } = this.#rows.memory;
    similarities.scoreListed(count);
    for (let place = 0; place < count; place++) found.offer(listed[place], scores[place]);
  }

  #meet(slot: number, similarity: number, found: NearestFew): void {
    this.#ahead.push(-similarity, slot);
    if (this.#rows.states[slot] !== LIVING) return;
    found.offer(slot, similarity);
    this.#first.offer(slot, similarity);
    if (similarity > this.#best) this.#best = similarity;
    if (similarity < this.#far || this.#held === found) return;
    this.#held.offer(slot, similarity);
    this.#far = Math.max(this.#far, FAR_FACTOR * similarity - this.#farOffset);
  }

  /** Returns the number of rows that stay listed. */
  #sift(count: number, floor: number): number {
    if (!this.#sieve.isUsed || floor === -Infinity) return count;
    const leastSum = this.#sieve.leastSum(floor, this.#best);
    return this.#rows.memory.similarities.siftListed(count, leastSum);
  }

  #listUnseen(from: number): number {
    const { words, listed } = this.#rows.memory;
    const seen = this.#seen;
    const round = this.#round;
    let count = 0;
    const start = this.#links.start(from);
    const end = start + this.#links.count(from);
    for (let at = start; at < end; at++) {
      const slot = words[at];
      // Branchless, because the CPU cannot predict which rows were visited. The sum has a ninth bit if the rounds
      // differ.
      listed[count] = slot;
      count += ((seen[slot] ^ round) + ROUNDS_MAX) >> 8;
      seen[slot] = round;
    }
    return count;
  }

  #begin(query: CompactQuery): void {
    this.#ahead.size = 0;
    this.#far = -Infinity;
    this.#best = -Infinity;
    this.#first.reset(query.wantsBest ? STEPS_MIN : 0);
    this.#sieve.ask(query);
    const more = FAR_MORE * Math.sqrt(Math.min(1, FAR_MORE_DIMENSIONS / query.numbers.length));
    this.#farOffset = query.wantsBest ? (FAR_FACTOR - 1 + more) / query.factor : Infinity;
    if (this.#seen.length < this.#rows.end) {
      this.#seen = new Uint8Array(this.#rows.states.length);
      this.#round = 0;
    }
    if (this.#round === ROUNDS_MAX) {
      this.#seen.fill(0);
      this.#round = 0;
    }
    this.#round++;
  }
}

/** For shorter rows, a sample would be too noisy or too large a part of the row. */
const DIMENSIONS_MIN = 1024;
/**
 * In standard deviations of the sample's estimate: a row is dropped only if it is this far below both the beam's floor
 * and the best.
 */
const DOUBT_OF_WAY = 1.5;
const DOUBT_OF_BEST = 4;
/** The share of a vector that quantization loses. */
const ROUNDED_AWAY = 0.012;
/** The code that would represent 0. */
const CODE_MIDDLE = 7.5;

/**
 * Skips long vectors that are clearly too far, judging by a sample of their dimensions. A walk mostly waits for memory,
 * and most rows lead nowhere. The rotation makes any sample representative.
 */
export class RowPrefilter {
  /** False if the current query scores whole rows only. */
  isUsed = false;
  #factor = 0;
  /** The sample's product with the query at a cosine of 0, and its increase up to a cosine of 1. */
  #sumAtZero = 0;
  #sumPerCosine = 0;
  /** The standard deviation of the estimated cosine when the true one is 0. */
  #deviation = 0;

  ask({ numbers, factor, wantsBest }: CompactQuery): void {
    this.isUsed = wantsBest && numbers.length >= DIMENSIONS_MIN;
    if (!this.isUsed) return;
    let sum = 0;
    let squares = 0;
    for (let end = 2 * SAMPLE_BYTES; end <= numbers.length; end += 2 * SAMPLE_STRIDE_BYTES) {
      for (let at = end - 2 * SAMPLE_BYTES; at < end; at++) {
        sum += numbers[at];
        squares += numbers[at] * numbers[at];
      }
    }
    this.isUsed = squares > 0;
    const share = Math.min(1, squares * factor * factor);
    this.#factor = factor;
    this.#sumAtZero = CODE_MIDDLE * sum;
    this.#sumPerCosine = (squares * factor * Math.sqrt(numbers.length)) / CODE_STEP;
    this.#deviation = Math.sqrt((1 / share - 1) / numbers.length);
  }

  /** The threshold for `siftListed`. Both arguments are finite, unscaled scores. */
  leastSum(floor: number, best: number): number {
    const cosine = Math.min(this.#below(floor, DOUBT_OF_WAY), this.#below(best, DOUBT_OF_BEST));
    return Math.floor(this.#sumAtZero + this.#sumPerCosine * cosine);
  }

  #below(score: number, doubt: number): number {
    const cosine = Math.min(1, score * this.#factor);
    const deviation = this.#deviation * Math.sqrt(Math.max(0, 1 - cosine * cosine) + ROUNDED_AWAY);
    return cosine * (1 - ROUNDED_AWAY) - doubt * deviation;
  }
}
