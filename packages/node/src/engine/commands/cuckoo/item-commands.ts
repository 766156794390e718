/** The commands that add, count and delete the items of a cuckoo filter. */
import { ValueType } from "@ferrite/storage";
import { read, write, type SharedFacts } from "../builders.ts";
import type { ReadCommand, WriteCommand, CommandSpec, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { GROWN_KEY, REDUCED_KEY } from "../sketch/key-specs.ts";
import { cuckooDeleteCost, cuckooInsertCost, cuckooLookupCost } from "./costs.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";
import { DEFAULT_CAPACITY, filterToFill, findFilter, DEFAULTS } from "./found-filter.ts";
import type { Argv } from "../../resp/argv.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { integerAt } from "../arguments/integer.ts";

const INSERT_ARGUMENTS = "key [CAPACITY capacity:integer] [NOCREATE] <ITEMS> item...";

interface Options {
  readonly capacity: number;
  readonly mayCreate: boolean;
  readonly itemsAt: number;
}

/** With `onlyNew`, items that are already present are skipped. */
function insertItems(
  context: WriteContext,
  command: Pick<CommandSpec, "name">,
  onlyNew: boolean,
): void {
  const { argv, reply } = context;
  const options = readOptions(argv, command);
  if (typeof options === "string") return reply.error(options);
  const filter = filterToFill(context, options.mayCreate ? options.capacity : null);
  if (filter === null) return;
  let isChanged = false;
  reply.array(argv.count - options.itemsAt);
  for (let index = options.itemsAt; index < argv.count; index++) {
    const [start, end] = [argv.starts[index], argv.ends[index]];
    const outcome = onlyNew
      ? filter.addNew(argv.buffer, start, end)
      : filter.add(argv.buffer, start, end);
    isChanged ||= outcome === true;
    if (outcome === true && !onlyNew) reply.boolean(true);
    else reply.integer(outcome === null ? 0 : outcome ? 1 : -1);
  }
  if (isChanged) context.changed(1, KeyEvent.Module, command.name);
}

/** Returns the options, or an error text. */
function readOptions(argv: Argv, command: Pick<CommandSpec, "name">): Options | string {
  let capacity = DEFAULT_CAPACITY;
  let mayCreate = true;
  let itemsAt = 0;
  for (let index = 2; index < argv.count && itemsAt === 0; index++) {
    if (argv.isWord(index, "ITEMS")) itemsAt = index + 1;
    else if (argv.isWord(index, "NOCREATE")) mayCreate = false;
    else if (argv.isWord(index, "CAPACITY")) {
      index++;
      if (index === argv.count) return wrongArityText(command);
      capacity = integerAt(argv, index);
      if (Number.isNaN(capacity)) return "Bad capacity";
      if (capacity < 2 * DEFAULTS.bucketSize) return "Capacity must be at least (BucketSize * 2)";
    } else return "Unknown argument received";
  }
  if (itemsAt === 0 || itemsAt === argv.count) return wrongArityText(command);
  return { capacity, mayCreate, itemsAt };
}

const ADDITION = {
  group: "probabilistic",
  complexity: "O(K+I) for K sub-filters, I iterations at most",
  since: "1.0.0",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax: "key item",
  cost: cuckooInsertCost,
} satisfies SharedFacts;

export const cfAdd: WriteCommand = write("cf.add", ADDITION, {
  summary: "Adds an item to a cuckoo filter, creating the filter if needed",
  run(context) {
    const { argv, reply } = context;
    const filter = filterToFill(context, DEFAULT_CAPACITY);
    if (filter === null) return;
    if (!filter.add(argv.buffer, argv.starts[2], argv.ends[2]))
      return reply.error("Filter is full");
    context.changed(1, KeyEvent.Module, "cf.add");
    reply.boolean(true);
  },
});

export const cfAddnx: WriteCommand = write("cf.addnx", ADDITION, {
  summary: "Adds an item to a cuckoo filter unless it appears to exist",
  run(context) {
    const { argv, reply } = context;
    const filter = filterToFill(context, DEFAULT_CAPACITY);
    if (filter === null) return;
    const outcome = filter.addNew(argv.buffer, argv.starts[2], argv.ends[2]);
    if (outcome === false) return reply.error("Filter is full");
    if (outcome === true) context.changed(1, KeyEvent.Module, "cf.addnx");
    reply.boolean(outcome === true);
  },
});

const INSERTION = {
  group: "probabilistic",
  differs: "a filter is limited to 32 sub-filters, even within one request",
  complexity: "O(N*(K+I)) for N items, K sub-filters, I iterations at most",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: GROWN_KEY,
  syntax: INSERT_ARGUMENTS,
  grows: "whenNew",
  cost: cuckooInsertCost,
} satisfies SharedFacts;

export const cfInsert: WriteCommand = write("cf.insert", INSERTION, {
  summary: "Adds items to a cuckoo filter, creating it with the given capacity if needed",
  run: (context) => insertItems(context, cfInsert, false),
});

export const cfInsertnx: WriteCommand = write("cf.insertnx", INSERTION, {
  summary: "Adds items to a cuckoo filter unless they appear to exist",
  run: (context) => insertItems(context, cfInsertnx, true),
});

const LOOKUP = {
  group: "probabilistic",
  since: "1.0.0",
  flags: ["fast"],
  cost: cuckooLookupCost,
} satisfies SharedFacts;

export const cfExists: ReadCommand = read("cf.exists", LOOKUP, {
  summary: "Checks whether an item may be in a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  syntax: "key item",
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.boolean(filter !== null && filter.has(argv.buffer, argv.starts[2], argv.ends[2]));
  },
});

export const cfMexists: ReadCommand = read("cf.mexists", LOOKUP, {
  summary: "Checks whether each item may be in a cuckoo filter",
  complexity: "O(K*N) for K sub-filters, N items",
  syntax: "key item...",
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.boolean(
        filter !== null && filter.has(argv.buffer, argv.starts[index], argv.ends[index]),
      );
    }
  },
});

export const cfCount: ReadCommand = read("cf.count", LOOKUP, {
  summary: "Returns the estimated count of an item in a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  syntax: "key item",
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.integer(filter === null ? 0 : filter.count(argv.buffer, argv.starts[2], argv.ends[2]));
  },
});

export const cfDel: WriteCommand = write("cf.del", "probabilistic", {
  summary: "Deletes one occurrence of an item from a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  categories: ["fast"],
  keySpecs: REDUCED_KEY,
  syntax: "key item",
  cost: cuckooDeleteCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = findKey(context, 1);
    if (ref === 0 || keyspace.type(ref) !== ValueType.Cuckoo) return reply.error("Not found");
    const filter = CuckooFilter.at(keyspace, ref);
    const isDeleted = filter.delete(argv.buffer, argv.starts[2], argv.ends[2]);
    if (isDeleted) context.changed(1, KeyEvent.Module, "cf.del");
    reply.boolean(isDeleted);
  },
});
