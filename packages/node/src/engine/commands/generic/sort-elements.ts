/** The shared implementation of SORT and SORT_RO. */
import {
  ValueType,
  pooledArray,
  SCORE_WORDS,
  scoreWord,
  sortByWords,
  type EntryRef,
  type WordOrder,
} from "@ferrite/storage";
import { ByteStrings } from "../algorithms/byte-strings.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { WRONG_TYPE } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { coldReadNs, READ_NS } from "../costs.ts";
import { findKeyToRead } from "../lookup.ts";
import { VALUE_TYPES } from "../value-types.ts";
import { parseSortOptions, type SortOptions } from "./sort-options.ts";
import type { Found, SortPattern } from "./sort-pattern.ts";
import { addCopyEffort, addEffort } from "../effort.ts";
import { parseDouble } from "../arguments/double.ts";

// Limits SORT's copies of the values that BY and GET name. Every element may name the same long value, so a short
// command could otherwise exhaust memory: as a write on every node, and again at each replay.

/** The limit in logs of release 0.1.0, which had no budgets. */
export const SORT_COPIES_BYTES_MAX: number = 256 * 1024 * 1024;
/** Counted for each copy, in addition to its length. */
export const COPY_OVERHEAD_BYTES = 8;
export const TOO_MUCH_TO_COPY =
  "ERR the values that BY or GET name take more than 256 MiB together: sort fewer elements at a time";

const LOOKUP_STEPS = 16;
const NOTHING: Found = { buffer: Buffer.alloc(0), start: 0, end: 0 };

class SortCopies {
  readonly strings: ByteStrings = new ByteStrings();
  readonly #budget: KeyContext["budget"];
  #bytesLeft: number;

  constructor({ budget }: KeyContext) {
    this.#budget = budget;
    this.#bytesLeft = budget !== undefined ? Infinity : SORT_COPIES_BYTES_MAX;
  }

  /** Copies a value, or an empty string for a missing one. Returns false if that exceeds the limit. */
  add(found: Found | null): boolean {
    const { buffer, start, end } = found ?? NOTHING;
    this.#bytesLeft -= COPY_OVERHEAD_BYTES + end - start;
    if (this.#bytesLeft < 0) return false;
    // The copies are compared or stored, and their buffer doubles as it grows.
    this.#budget?.require((end - start) * 4 * READ_NS, (COPY_OVERHEAD_BYTES + end - start) * 3);
    addEffort(LOOKUP_STEPS);
    addCopyEffort(end - start);
    this.strings.add(buffer, start, end);
    return true;
  }
}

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

// Computes the order for SORT: numeric or bytewise, by the elements or by the values that BY names.

/** Returns the indexes of the elements in sorted order, or an error text. */
function inSortOrder(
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

/** Sorts the elements of the key at argument 1, and replies with them or stores them. STORE requires `write`. */
export function sortElements(context: KeyContext, write: WriteContext | null): void {
  const { argv, keyspace, reply } = context;
  const options = parseSortOptions(argv, write !== null);
  if (typeof options === "string") return reply.error(options);
  const ref = findKeyToRead(context, 1);
  if (ref !== 0 && !isSortable(keyspace.type(ref))) return reply.error(WRONG_TYPE);
  const isSet = ref !== 0 && keyspace.type(ref) === ValueType.Set;
  const elements = readSortInput(context, ref);
  if (options.by !== null) chargeColdKeys(context, [options.by], elements, null);
  const sorted = inSortOrder(context, elements, options, isSet);
  if (typeof sorted === "string") return reply.error(sorted);
  const from = Math.max(options.offset, 0);
  const wanted = sorted.subarray(from, options.count < 0 ? undefined : from + options.count);
  const { gets, destination } = options;
  chargeColdKeys(context, gets, elements, wanted);
  if (write === null || destination === 0) {
    reply.array(wanted.length * Math.max(gets.length, 1));
    for (let at = 0; at < wanted.length; at++) {
      const element = elements.seek(wanted[at]);
      if (gets.length === 0) answer(reply, element);
      else for (const get of gets) answer(reply, get.find(context, element));
    }
    return;
  }
  // Copy everything before writing, because the destination may be one of the keys that are read.
  const values =
    gets.length === 0 ? copyElements(elements, wanted) : copyNamed(context, elements, wanted, gets);
  if (values === null) reply.error(TOO_MUCH_TO_COPY);
  else store(write, destination, values);
}

/** Announces the cold keys that the patterns name, so that they are loaded together. All nodes charge them alike. */
function chargeColdKeys(
  { keyspace, budget }: KeyContext,
  patterns: readonly SortPattern[],
  elements: ByteStrings,
  indexes: Uint32Array | null,
): void {
  const { cold } = keyspace;
  if (cold.segments.count === 0) return;
  for (const pattern of patterns) {
    for (let at = 0; at < (indexes?.length ?? elements.count); at++) {
      const ref = pattern.peek(keyspace, elements.seek(indexes?.[at] ?? at));
      if (ref === 0) continue;
      if (cold.isCold(ref)) budget?.require(coldReadNs(keyspace.valueLength(ref)), 0);
      cold.expect(ref);
    }
  }
}

function answer(reply: KeyContext["reply"], found: Found | null): void {
  if (found === null) reply.nullBulk();
  else reply.bulkRange(found.buffer, found.start, found.end);
}

function copyElements(elements: ByteStrings, indexes: Uint32Array): ByteStrings {
  const copies = new ByteStrings();
  for (const index of indexes) {
    const { buffer, start, end } = elements.seek(index);
    copies.add(buffer, start, end);
  }
  return copies;
}

/** Copies the GET values for the elements at these indexes. Returns null if they exceed the limit. */
function copyNamed(
  context: KeyContext,
  elements: ByteStrings,
  indexes: Uint32Array,
  gets: readonly SortPattern[],
): ByteStrings | null {
  const copies = new SortCopies(context);
  for (const index of indexes) {
    const element = elements.seek(index);
    for (const get of gets) if (!copies.add(get.find(context, element))) return null;
  }
  return copies.strings;
}

/** Stores the values as a list, or deletes the destination if there are none. */
function store(context: WriteContext, destination: number, values: ByteStrings): void {
  const { argv, keyspace, nowMs, reply } = context;
  const start = argv.starts[destination];
  const end = argv.ends[destination];
  if (values.count === 0) {
    if (keyspace.remove(argv.buffer, start, end, nowMs)) {
      context.changed(destination, KeyEvent.Generic, "del");
    }
  } else {
    const { writer } = keyspace.lists;
    writer.beginNew({ buffer: argv.buffer, start, end }, "end", nowMs);
    values.handTo(writer);
    writer.end();
    context.changed(destination, KeyEvent.List, "sortstore");
  }
  reply.integer(values.count);
}

function isSortable(type: ValueType): boolean {
  return type === ValueType.List || type === ValueType.Set || type === ValueType.SortedSet;
}

/** Copies all elements in storage order. `ref` is 0 for a missing key. */
function readSortInput({ keyspace, nowMs }: KeyContext, ref: EntryRef): ByteStrings {
  if (ref === 0) return new ByteStrings();
  const { lists, sets, sortedSets } = keyspace;
  const type = keyspace.type(ref);
  const count = VALUE_TYPES[type].length(keyspace, ref);
  const elements = new ByteStrings(count);
  if (type === ValueType.List) {
    lists.read(ref, 0, count, {
      bulkRange: (bytes, start, end) => elements.add(bytes, start, end),
    });
  } else if (type === ValueType.Set) {
    for (const set = sets.open(ref, nowMs); set.next();)
      elements.add(set.buffer, set.start, set.end);
  } else {
    const walk = sortedSets.walk(ref, 0, count, false);
    while (walk.next()) elements.add(walk.buffer, walk.start, walk.end);
  }
  return elements;
}
