/**
 * A radix sort for items whose order mostly follows from a few 32-bit words, such as a score or the first bytes of a string. It is
 * several times faster than a sort that calls a function for each comparison.
 */

/** The order of the items 0, 1, 2 and so on. */
export interface WordOrder {
  /** A signed 32-bit integer. Among items whose earlier words are equal, one with a lower word at this depth must come first. */
  wordOf(item: number, depth: number): number;
  /** The complete order, in which no two items are equal. */
  compare(left: number, right: number): number;
}

/** Items that agree in this many words are sorted by comparison. */
const DEPTH_MAX = 10;
/** Up to this many items are compared without reading their words. */
const COMPARED_ITEMS_MAX = 4;
/** Up to this many items are sorted by insertion. */
const INSERTED_ITEMS_MAX = 64;
const DIGIT_BITS = 8;
const DIGIT_MASK = (1 << DIGIT_BITS) - 1;
const SIGN = 1 << 31;

const offsets = new Int32Array(1 << DIGIT_BITS);
/** Spares short sorts an allocation. */
const fewWords = new Int32Array(INSERTED_ITEMS_MAX);

/** Returns the numbers below `count` in the given order. */
export function sortByWords(count: number, order: WordOrder): Uint32Array {
  const sort = new WordSort(count, order);
  sort.sortRange(0, count, 0);
  return sort.items;
}

class WordSort {
  readonly items: Uint32Array;
  readonly #order: WordOrder;
  /** The current word of the item at the same index. */
  readonly #words: Int32Array;
  /** Pairs of a word and its item during a pass. */
  readonly #spare: Int32Array;

  constructor(count: number, order: WordOrder) {
    this.#order = order;
    this.items = pooledArray(Uint32Array, count);
    for (let item = 0; item < count; item += 1) this.items[item] = item;
    const isShort = count <= INSERTED_ITEMS_MAX;
    this.#words = isShort ? fewWords : pooledArray(Int32Array, count);
    this.#spare = isShort ? fewWords : pooledArray(Int32Array, 2 * count);
  }

  /** Sorts the items in `[from, to)`, whose words before `depth` are equal. */
  sortRange(from: number, to: number, depth: number): void {
    const { items } = this;
    const order = this.#order;
    if (to - from <= COMPARED_ITEMS_MAX) return this.#insertByComparison(from, to);
    if (depth === DEPTH_MAX) {
      items.subarray(from, to).sort((left, right) => order.compare(left, right));
      return;
    }
    const words = this.#words;
    let varyingBits = 0;
    for (let at = from; at < to; at += 1) {
      words[at] = order.wordOf(items[at], depth);
      varyingBits |= words[at] ^ words[from];
    }
    if (to - from <= INSERTED_ITEMS_MAX) this.#insertByWord(from, to);
    else {
      for (let shift = 0; shift < 32; shift += DIGIT_BITS) {
        if (((varyingBits >>> shift) & DIGIT_MASK) !== 0) this.#sortByDigit(from, to, shift);
      }
    }
    for (let start = from, end = from + 1; start < to; start = end++) {
      while (end < to && words[end] === words[start]) end += 1;
      if (end - start > 1) this.sortRange(start, end, depth + 1);
    }
  }

  #insertByComparison(from: number, to: number): void {
    const { items } = this;
    for (let next = from + 1; next < to; next += 1) {
      const item = items[next];
      let at = next;
      for (; at > from && this.#order.compare(items[at - 1], item) > 0; at -= 1) {
        items[at] = items[at - 1];
      }
      items[at] = item;
    }
  }

  #insertByWord(from: number, to: number): void {
    const { items } = this;
    const words = this.#words;
    for (let next = from + 1; next < to; next += 1) {
      const item = items[next];
      const word = words[next];
      let at = next;
      for (; at > from && words[at - 1] > word; at -= 1) {
        items[at] = items[at - 1];
        words[at] = words[at - 1];
      }
      items[at] = item;
      words[at] = word;
    }
  }

  /** A stable counting sort. */
  #sortByDigit(from: number, to: number, shift: number): void {
    const { items } = this;
    const words = this.#words;
    const spare = this.#spare;
    offsets.fill(0);
    for (let at = from; at < to; at += 1) offsets[((words[at] ^ SIGN) >>> shift) & DIGIT_MASK] += 1;
    for (let digit = 0, offset = from; digit <= DIGIT_MASK; digit += 1) {
      const count = offsets[digit];
      offsets[digit] = offset;
      offset += count;
    }
    for (let at = from; at < to; at += 1) {
      spare[2 * at] = words[at];
      spare[2 * at + 1] = items[at];
    }
    for (let at = from; at < to; at += 1) {
      const word = spare[2 * at];
      const target = offsets[((word ^ SIGN) >>> shift) & DIGIT_MASK]++;
      words[target] = word;
      items[target] = spare[2 * at + 1];
    }
  }
}

interface ArrayType<Elements> {
  new (buffer: ArrayBufferLike, byteOffset: number, length: number): Elements;
  readonly BYTES_PER_ELEMENT: number;
}

/** A typed array with undefined contents. A short one is cut from the pool of Buffers, which is much cheaper than memory of its own. */
export function pooledArray<Elements>(type: ArrayType<Elements>, length: number): Elements {
  const { buffer, byteOffset } = Buffer.allocUnsafe(length * type.BYTES_PER_ELEMENT);
  return new type(buffer, byteOffset, length);
}
