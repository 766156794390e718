/** Computes the order for SORT: numeric or bytewise, by the elements or by the values that BY names. */
import { pooledArray, SCORE_WORDS, scoreWord, sortByWords, type WordOrder } from "@ferrite/storage";
import type { ByteStrings } from "../algorithms/byte-strings.ts";
import type { KeyContext } from "../command.ts";
import { SortCopies, TOO_MUCH_TO_COPY } from "./sort-copies.ts";
import type { SortOptions } from "./sort-options.ts";
import type { SortPattern, Found } from "./sort-pattern.ts";
import { READ_NS } from "../costs.ts";
import { parseDouble } from "../arguments/double.ts";
import { addEffort } from "../effort.ts";

/** Returns NaN if the text is not a number. */
function sortWeight({ olderRedis }: KeyContext, { buffer, start, end }: Found): number {
  addEffort((end - start) >>> 1);
  const weight = parseDouble(buffer, start, end);
  if (!Number.isNaN(weight) || !olderRedis?.hasOlderParsers) return weight;
  // As in `strtod`, empty text is 0, leading whitespace is skipped, and a zero byte ends the number.
  const zero = buffer.subarray(start, end).indexOf(0);
  const text = buffer.toString("latin1", start, zero < 0 ? end : start + zero);
  if (text === "") return 0;
  const bytes = Buffer.from(text.replace(/^[\t-\r ]+/, ""), "latin1");
  return parseDouble(bytes, 0, bytes.length);
}

const NO_NUMBER = "ERR One or more scores can't be converted into double";

/** Returns the indexes of the elements in sorted order, or an error text. */
export function inSortOrder(
  context: KeyContext,
  elements: ByteStrings,
  options: SortOptions,
  isSet: boolean,
): Uint32Array | string {
  const { by, isAlphabetic, isDescending, isUnsorted, destination } = options;
  // A set's order is arbitrary, so it must not reach a stored list or a script whose writes may depend on it.
  const isKept = destination !== 0 || context.isInScript === true;
  const isUnordered = isSet && isUnsorted && isKept;
  const { count } = elements;
  if (isUnsorted && !isUnordered) {
    const isReversed = isDescending && !isSet;
    return new Uint32Array(count).map((_, index) => (isReversed ? count - 1 - index : index));
  }
  const order =
    isUnordered || isAlphabetic
      ? byText(context, elements, isUnordered ? null : by)
      : byNumber(context, elements, by);
  if (typeof order === "string") return order;
  const sign = isDescending ? -1 : 1;
  const flipped = isDescending ? ~0 : 0;
  return sortByWords(count, {
    wordOf: (index, depth) => order.wordOf(index, depth) ^ flipped,
    compare: (left, right) => sign * order.compare(left, right) || left - right,
  });
}

/** Ties are broken bytewise. A missing value counts as 0. */
function byNumber(
  context: KeyContext,
  elements: ByteStrings,
  by: SortPattern | null,
): WordOrder | string {
  const weights = pooledArray(Float64Array, elements.count);
  for (let index = 0; index < elements.count; index++) {
    const element = elements.seek(index);
    const text = by === null ? element : by.find(context, element);
    if (text !== null && by !== null)
      context.budget?.require((text.end - text.start) * 4 * READ_NS, 0);
    weights[index] = text === null ? 0 : sortWeight(context, text);
    if (Number.isNaN(weights[index])) return NO_NUMBER;
  }
  return {
    wordOf: (index, depth) =>
      depth < SCORE_WORDS
        ? scoreWord(weights[index], depth)
        : elements.wordOf(index, depth - SCORE_WORDS),
    compare: (left, right) =>
      weights[left] === weights[right]
        ? elements.compare(left, right)
        : weights[left] - weights[right],
  };
}

/** Compares bytes and ignores the locale, because all nodes must agree. Missing values come first. */
function byText(
  context: KeyContext,
  elements: ByteStrings,
  by: SortPattern | null,
): WordOrder | string {
  if (by === null) return elements;
  const copies = new SortCopies(context);
  const isThere = new Uint8Array(elements.count);
  for (let index = 0; index < elements.count; index++) {
    const text = by.find(context, elements.seek(index));
    isThere[index] = Number(text !== null);
    if (!copies.add(text)) return TOO_MUCH_TO_COPY;
  }
  const texts = copies.strings;
  return {
    wordOf: (index, depth) => (depth === 0 ? isThere[index] : texts.wordOf(index, depth - 1)),
    compare: (left, right) => isThere[left] - isThere[right] || texts.compare(left, right),
  };
}
