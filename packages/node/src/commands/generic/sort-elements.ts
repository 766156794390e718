/** What SORT and SORT_RO do. */
import { ValueType } from "@ferrite/storage";
import { ByteStrings } from "../byte-strings.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { WRONG_TYPE } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKeyToRead } from "../lookup.ts";
import { isSortable, readSortInput } from "./sort-input.ts";
import { parseSortOptions } from "./sort-options.ts";
import { inSortOrder } from "./sort-order.ts";
import { NOTHING, type Found } from "./sort-pattern.ts";

/** Hands on all that was asked for, in its order; null for what is missing. */
type Results = (take: (result: Found | null) => void) => void;

/** Sorts the elements of argument 1 as the options say, and answers with them or, given a `write`, may keep them as a list. */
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
  const elements = readSortInput(context, ref);
  const sorted = inSortOrder(context, elements, options, isSet);
  if (sorted === null) {
    reply.error("ERR One or more scores can't be converted into double");
    return;
  }
  const from = Math.max(options.offset, 0);
  const wanted = sorted.subarray(from, options.count < 0 ? undefined : from + options.count);
  const { gets, destination } = options;
  const results: Results = (take) => {
    for (const place of wanted) {
      const element = elements.seek(place);
      if (gets.length === 0) take(element);
      for (const get of gets) take(get.find(context, element));
    }
  };
  if (write === null || destination === 0) {
    reply.array(wanted.length * Math.max(gets.length, 1));
    results((found) => {
      if (found === null) reply.nullBulk();
      else reply.bulkRange(found.buffer, found.start, found.end);
    });
  } else store(write, destination, results);
}

/** Keeps them as a list; what is missing becomes an empty element. */
function store(context: WriteContext, destination: number, results: Results): void {
  const { argv, keyspace, nowMs, reply } = context;
  // All is read before anything changes: the destination may be one of the keys that are read.
  const values = new ByteStrings();
  results((found) => {
    const { buffer, start, end } = found ?? NOTHING;
    values.add(buffer, start, end);
  });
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
