/** The commands that add, count and delete the items of a cuckoo filter. */
import { ValueType } from "@ferrite/storage";
import { arg, KEY, multiple, read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { GROWN_KEY, READ_KEY, REDUCED_KEY } from "../sketch/key-specs.ts";
import { cuckooDeleteCost, cuckooInsertCost, cuckooLookupCost } from "./costs.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";
import { DEFAULT_CAPACITY, filterToFill, findFilter } from "./found-filter.ts";
import { INSERT_ARGUMENTS, insertItems } from "./insert-items.ts";

/** CF.ADD key item */
export const cfAdd: WriteCommand = write("cf.add", "probabilistic", {
  summary: "Adds an item to a cuckoo filter, creating the filter if needed",
  complexity: "O(K+I) for K sub-filters, I iterations at most",
  since: "1.0.0",
  arity: 3,
  flags: ["write", "denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  arguments: [KEY, arg("item", "string")],
  cost: cuckooInsertCost,
  run(context) {
    const { argv, reply } = context;
    const filter = filterToFill(context, DEFAULT_CAPACITY);
    if (filter === null) return;
    if (!filter.add(argv.buffer, argv.starts[2], argv.ends[2])) {
      reply.error("Filter is full");
      return;
    }
    context.changed(1, KeyEvent.Module, "cf.add");
    reply.boolean(true);
  },
});

/** CF.ADDNX key item */
export const cfAddnx: WriteCommand = write("cf.addnx", "probabilistic", {
  summary: "Adds an item to a cuckoo filter unless it appears to exist",
  complexity: "O(K+I) for K sub-filters, I iterations at most",
  since: "1.0.0",
  arity: 3,
  flags: ["write", "denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  arguments: [KEY, arg("item", "string")],
  cost: cuckooInsertCost,
  run(context) {
    const { argv, reply } = context;
    const filter = filterToFill(context, DEFAULT_CAPACITY);
    if (filter === null) return;
    const outcome = filter.addNew(argv.buffer, argv.starts[2], argv.ends[2]);
    if (outcome === false) {
      reply.error("Filter is full");
      return;
    }
    if (outcome === true) context.changed(1, KeyEvent.Module, "cf.addnx");
    reply.boolean(outcome === true);
  },
});

/** CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...] */
export const cfInsert: WriteCommand = write("cf.insert", "probabilistic", {
  summary: "Adds items to a cuckoo filter, creating it with the given capacity if needed",
  differs: "a filter is limited to 32 sub-filters, even within one request",
  complexity: "O(N*(K+I)) for N items, K sub-filters, I iterations at most",
  since: "1.0.0",
  arity: -4,
  flags: ["write", "denyoom"],
  keySpecs: GROWN_KEY,
  arguments: INSERT_ARGUMENTS,
  grows: "whenNew",
  cost: cuckooInsertCost,
  run: (context) => insertItems(context, cfInsert, false),
});

/** CF.INSERTNX key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...] */
export const cfInsertnx: WriteCommand = write("cf.insertnx", "probabilistic", {
  summary: "Adds items to a cuckoo filter unless they appear to exist",
  differs: "a filter is limited to 32 sub-filters, even within one request",
  complexity: "O(N*(K+I)) for N items, K sub-filters, I iterations at most",
  since: "1.0.0",
  arity: -4,
  flags: ["write", "denyoom"],
  keySpecs: GROWN_KEY,
  arguments: INSERT_ARGUMENTS,
  grows: "whenNew",
  cost: cuckooInsertCost,
  run: (context) => insertItems(context, cfInsertnx, true),
});

/** CF.EXISTS key item */
export const cfExists: ReadCommand = read("cf.exists", "probabilistic", {
  summary: "Checks whether an item may be in a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY, arg("item", "string")],
  cost: cuckooLookupCost,
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.boolean(filter !== null && filter.has(argv.buffer, argv.starts[2], argv.ends[2]));
  },
});

/** CF.MEXISTS key item [item ...] */
export const cfMexists: ReadCommand = read("cf.mexists", "probabilistic", {
  summary: "Checks whether each item may be in a cuckoo filter",
  complexity: "O(K*N) for K sub-filters, N items",
  since: "1.0.0",
  arity: -3,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY, multiple(arg("item", "string"))],
  cost: cuckooLookupCost,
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

/** CF.COUNT key item */
export const cfCount: ReadCommand = read("cf.count", "probabilistic", {
  summary: "Returns the estimated count of an item in a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY, arg("item", "string")],
  cost: cuckooLookupCost,
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.integer(filter === null ? 0 : filter.count(argv.buffer, argv.starts[2], argv.ends[2]));
  },
});

/** CF.DEL key item */
export const cfDel: WriteCommand = write("cf.del", "probabilistic", {
  summary: "Deletes one occurrence of an item from a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  arity: 3,
  flags: ["write"],
  categories: ["fast"],
  keySpecs: REDUCED_KEY,
  arguments: [KEY, arg("item", "string")],
  cost: cuckooDeleteCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = findKey(context, 1);
    if (ref === 0 || keyspace.type(ref) !== ValueType.Cuckoo) {
      reply.error("Not found");
      return;
    }
    const filter = CuckooFilter.at(keyspace, ref);
    const isDeleted = filter.delete(argv.buffer, argv.starts[2], argv.ends[2]);
    if (isDeleted) context.changed(1, KeyEvent.Module, "cf.del");
    reply.boolean(isDeleted);
  },
});
