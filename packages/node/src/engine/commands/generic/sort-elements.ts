/** The shared implementation of SORT and SORT_RO. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { ByteStrings } from "../algorithms/byte-strings.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { WRONG_TYPE } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { coldReadNs } from "../costs.ts";
import { findKeyToRead } from "../lookup.ts";
import { VALUE_TYPES } from "../value-types.ts";
import { SortCopies, TOO_MUCH_TO_COPY } from "./sort-copies.ts";
import { parseSortOptions } from "./sort-options.ts";
import { inSortOrder } from "./sort-order.ts";
import type { Found, SortPattern } from "./sort-pattern.ts";

/** Sorts the elements of the key at argument 1, and replies with them or stores them. STORE requires `write`. */
export function sortElements(context: KeyContext, write: WriteContext | null): void {
  const { argv, keyspace, reply } = context;
  const options = parseSortOptions(argv, write !== null);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  const ref = findKeyToRead(context, 1);
  if (ref !== 0 && !isSortable(keyspace.type(ref))) {
    reply.error(WRONG_TYPE);
    return;
  }
  const isSet = ref !== 0 && keyspace.type(ref) === ValueType.Set;
  const elements = readSortInput(keyspace, ref);
  if (options.by !== null) chargeColdKeys(context, [options.by], elements, null);
  const sorted = inSortOrder(context, elements, options, isSet);
  if (typeof sorted === "string") {
    reply.error(sorted);
    return;
  }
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
function readSortInput(keyspace: KeyspaceApi, ref: EntryRef): ByteStrings {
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
    for (const set = sets.open(ref); set.next();) elements.add(set.buffer, set.start, set.end);
  } else {
    const walk = sortedSets.walk(ref, 0, count, false);
    while (walk.next()) elements.add(walk.buffer, walk.start, walk.end);
  }
  return elements;
}
