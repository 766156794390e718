/** The commands that add items to a Bloom filter and test for them. */
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import { read, write, type SharedFacts } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import type { BloomFilter, BloomOutcome, BloomSettings } from "./bloom-filter.ts";
import { bloomCost, bloomInsertCost } from "./costs.ts";
import { DEFAULTS, EXPANSION_MAX, filterToFill, findFilter } from "./found-filter.ts";
import { integerAt } from "../arguments/integer.ts";

/** Adds the arguments from `first` on and replies with each outcome. Stops at the first item that does not fit. */
function addItems(context: WriteContext, filter: BloomFilter, first: number, event: string): void {
  const { argv, reply } = context;
  const outcomes: BloomOutcome[] = [];
  for (let index = first; index < argv.count; index++) {
    const outcome = filter.add(argv.buffer, argv.starts[index], argv.ends[index]);
    outcomes.push(outcome);
    if (typeof outcome === "string") break;
  }
  if (outcomes.includes(true)) context.changed(1, KeyEvent.Module, event);
  reply.array(outcomes.length);
  for (const outcome of outcomes) replyOutcome(reply, outcome);
}

function replyOutcome(reply: Reply, outcome: BloomOutcome): void {
  if (typeof outcome === "string") reply.error(outcome);
  else reply.boolean(outcome);
}

const ADDITION = {
  group: "probabilistic",
  since: "1.0.0",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  cost: bloomCost,
} satisfies SharedFacts;

export const bfAdd: WriteCommand = write("bf.add", ADDITION, {
  summary: "Adds an item to a Bloom filter, creating the filter if needed",
  complexity: "O(K) for K hashes",
  syntax: "key item",
  run(context) {
    const { argv, reply } = context;
    const filter = filterToFill(context, DEFAULTS);
    if (filter === null) return;
    const outcome = filter.add(argv.buffer, argv.starts[2], argv.ends[2]);
    if (outcome === true) context.changed(1, KeyEvent.Module, "bf.add");
    replyOutcome(reply, outcome);
  },
});

export const bfMadd: WriteCommand = write("bf.madd", ADDITION, {
  summary: "Adds items to a Bloom filter, creating the filter if needed",
  complexity: "O(K*N) for K hashes, N items",
  syntax: "key item...",
  run(context) {
    const filter = filterToFill(context, DEFAULTS);
    if (filter !== null) addItems(context, filter, 2, "bf.madd");
  },
});

export const bfInsert: WriteCommand = write("bf.insert", "probabilistic", {
  summary: "Adds items to a Bloom filter, creating it with the given options if needed",
  complexity: "O(K*N) for K hashes, N items",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: GROWN_KEY,
  syntax:
    "key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] " +
    "[NOCREATE] [NONSCALING] <ITEMS> item...",
  grows: "whenNew",
  cost: bloomInsertCost,
  run(context) {
    const { argv, reply } = context;
    const options = readOptions(argv);
    if (typeof options === "string") return reply.error(options);
    const filter = filterToFill(context, options.mayCreate ? options : null);
    if (filter !== null) addItems(context, filter, options.itemsAt, "bf.insert");
  },
});

interface Options extends BloomSettings {
  readonly mayCreate: boolean;
  readonly itemsAt: number;
}

/** Returns the options, or an error text. */
function readOptions(argv: Argv): Options | string {
  const options = { ...DEFAULTS, mayCreate: true, itemsAt: 0 };
  for (let index = 2; index < argv.count && options.itemsAt === 0; index++) {
    if (argv.isWord(index, "ITEMS")) options.itemsAt = index + 1;
    else if (argv.isWord(index, "NOCREATE")) options.mayCreate = false;
    else if (argv.isWord(index, "NONSCALING")) options.isFixed = true;
    else {
      const refusal = readValue(argv, index, options);
      if (refusal !== null) return refusal;
      index++;
    }
  }
  if (options.itemsAt === 0 || options.itemsAt === argv.count) return wrongArityText(bfInsert);
  const { capacity, errorRate, expansion } = options;
  const isSound =
    errorRate > 0 && errorRate < 1 && capacity >= 1 && expansion >= 1 && expansion <= EXPANSION_MAX;
  return isSound ? options : "Bad argument received";
}

/** Stores an option's value in `options`. Returns an error text or null. */
function readValue(
  argv: Argv,
  index: number,
  options: { capacity: number; errorRate: number; expansion: number },
): string | null {
  const isCapacity = argv.isWord(index, "CAPACITY");
  const isError = argv.isWord(index, "ERROR");
  if (!isCapacity && !isError && !argv.isWord(index, "EXPANSION")) {
    return "Unknown argument received";
  }
  if (index + 1 === argv.count) return wrongArityText(bfInsert);
  const value = isError ? readNumber(argv, index + 1) : integerAt(argv, index + 1);
  const name = isCapacity ? "capacity" : isError ? "errorRate" : "expansion";
  options[name] = value;
  if (!Number.isNaN(value)) return null;
  return isError ? "Bad error rate" : `Bad ${name}`;
}

export const bfExists: ReadCommand = read("bf.exists", "probabilistic", {
  summary: "Checks whether an item may have been added to a Bloom filter",
  complexity: "O(K) for K hashes",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "key item",
  cost: bloomCost,
  run(context) {
    const { argv, reply } = context;
    const filter = findFilter(context);
    reply.boolean(filter !== null && filter.has(argv.buffer, argv.starts[2], argv.ends[2]));
  },
});

export const bfMexists: ReadCommand = read("bf.mexists", "probabilistic", {
  summary: "Checks whether each item may have been added to a Bloom filter",
  complexity: "O(K*N) for K hashes, N items",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "key item...",
  cost: bloomCost,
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
