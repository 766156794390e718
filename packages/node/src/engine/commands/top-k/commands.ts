/** The commands on top-k sketches. */
import type { Argv } from "../../resp/argv.ts";
import { read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, KeyContext, WriteContext } from "../command.ts";
import { integerAt } from "../arguments/integer.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { TopK, type TopKSettings } from "./top-k.ts";
import { ValueType } from "@ferrite/storage";
import { addHashing, creationCost } from "../sketch/costs.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";

function settingsOf(estimate: Estimate): TopKSettings | null {
  const ref = estimate.find(1, ValueType.TopK);
  return ref === 0 ? null : TopK.at(estimate.keyspace, ref).settings;
}

const topKCost: Cost = (estimate) => {
  const settings = settingsOf(estimate);
  if (settings === null) return;
  const { argv } = estimate;
  const { k, width, depth } = settings;
  addHashing(estimate, 2 * depth + 8);
  // Each item is searched in the heap. Replacing another one moves the stored items.
  const storedBytes = estimate.valueBytes(1) - width * depth * 8;
  const addedBytes = (argv.ends[argv.count - 1] - argv.starts[2]) * Math.min(k / argv.count, 1);
  estimate.work((argv.count - 2) * (k * 3 + (storedBytes + addedBytes) / 16));
};

const topKIncrementCost: Cost = (estimate) => {
  topKCost(estimate);
  const settings = settingsOf(estimate);
  if (settings === null) return;
  const { argv } = estimate;
  // A counter above this is very unlikely to decay at all.
  const decaysMax = Math.min(8 / (1 - settings.decay), 100_000);
  for (let index = 3; index < argv.count; index += 2) {
    estimate.work(Math.min(integerAt(argv, index), decaysMax) * settings.depth * 100);
  }
};

const topKListCost: Cost = (estimate) => {
  const k = settingsOf(estimate)?.k ?? 0;
  estimate.work(k * 600);
  estimate.temporary(k * 160);
};

const topKReserveCost: Cost = creationCost(
  (argv) => integerAt(argv, 2) * 16 + (integerAt(argv, 3) * integerAt(argv, 4) * 8 || 0),
);

const TOP_K = { group: "probabilistic", since: "2.0.0" } as const;

export const topkReserve: WriteCommand = write("topk.reserve", TOP_K, {
  summary: "Creates an empty top-k list",
  differs: "a top-k list is limited to 64 MiB, including its items",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax: "key topk:integer [params: width:integer depth:integer decay:double]",
  grows: "anyhow",
  cost: topKReserveCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count !== 3 && argv.count !== 6) return reply.error(wrongArityText(topkReserve));
    if (findKey(context, 1) !== 0) return reply.error("TopK: key already exists");
    const settings = readSettings(argv);
    if (typeof settings === "string") {
      reply.error(settings);
    } else if (TopK.make(context, settings)) {
      context.changed(1, KeyEvent.Module, "topk.reserve");
      reply.ok();
    } else {
      reply.error(`ERR Insufficient memory to create topk data structure: ${TOO_LARGE}`);
    }
  },
});

const COUNT_MAX = 0xffffffff;
const DEFAULTS = { width: 8, depth: 7, decay: 0.9 } as const;

/** Returns an error text for invalid arguments. */
function readSettings(argv: Argv): TopKSettings | string {
  const k = integerAt(argv, 2);
  if (!isCount(k)) return "TopK: invalid k";
  if (argv.count === 3) return { k, ...DEFAULTS };
  const width = integerAt(argv, 3);
  if (!isCount(width)) return "TopK: invalid width";
  const depth = integerAt(argv, 4);
  if (!isCount(depth)) return "TopK: invalid depth";
  const decay = readNumber(argv, 5);
  if (decay > 0 && decay <= 1) return { k, width, depth, decay };
  return "TopK: invalid decay value. must be '<= 1' & '> 0'";
}

function isCount(value: number): boolean {
  return value >= 1 && value <= COUNT_MAX;
}

export const topkAdd: WriteCommand = write("topk.add", TOP_K, {
  summary: "Adds items to a top-k list and returns the items that were expelled",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  flags: ["denyoom"],
  syntax: "key item...",
  cost: topKCost,
  run(context) {
    const { argv, reply } = context;
    const topK = requireTopKToChange(context);
    if (topK === null) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) countItem(context, topK, index, 1);
    context.changed(1, KeyEvent.Module, "topk.add");
  },
});

export const topkIncrby: WriteCommand = write("topk.incrby", TOP_K, {
  summary: "Increments the counts of items in a top-k list",
  complexity: "O(N*(D*I+K)) for N items, D rows, increments of I, K items that are kept",
  flags: ["denyoom"],
  syntax: "key <items: item increment:integer>...",
  cost: topKIncrementCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count % 2 === 1) return reply.error(wrongArityText(topkIncrby));
    const topK = requireTopKToChange(context);
    if (topK === null) return;
    const increments: number[] = [];
    for (let index = 3; index < argv.count; index += 2) {
      const increment = integerAt(argv, index);
      if (!(increment >= 0 && increment <= INCREMENT_MAX)) break;
      increments.push(increment);
    }
    // Increments before an invalid one are applied, and the error is the last element of the reply.
    const isWhole = increments.length === (argv.count - 2) / 2;
    reply.array(increments.length + (isWhole ? 0 : 1));
    for (const [place, increment] of increments.entries()) {
      countItem(context, topK, 2 + 2 * place, increment);
    }
    if (!isWhole) reply.error(WRONG_INCREMENT);
    if (increments.length > 0) context.changed(1, KeyEvent.Module, "topk.incrby");
  },
});

const INCREMENT_MAX = 100_000;
/** RedisBloom's text contains these spaces. */
const WRONG_INCREMENT = `TopK: increment must be an integer greater or equal to 0${" ".repeat(28)}and smaller or equal to 100,000`;

export const topkQuery: ReadCommand = read("topk.query", TOP_K, {
  summary: "Checks whether each item is in a top-k list",
  complexity: "O(N*K) for N items, K items that are kept",
  flags: ["fast"],
  syntax: "key item...",
  cost: topKCost,
  run(context) {
    const { argv, reply } = context;
    const topK = requireTopK(context);
    if (topK === null) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) reply.boolean(topK.has(argv.bytes(index)));
  },
});

export const topkCount: ReadCommand = read("topk.count", TOP_K, {
  summary: "Returns the estimated counts of items",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  flags: ["fast"],
  syntax: "key item...",
  cost: topKCost,
  run(context) {
    const { argv, reply } = context;
    const topK = requireTopK(context);
    if (topK === null) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) reply.integer(topK.count(argv.bytes(index)));
  },
});

export const topkList: ReadCommand = read("topk.list", TOP_K, {
  summary: "Lists the items in a top-k list",
  complexity: "O(K*log(K)) for K items that are kept",
  syntax: "key [WITHCOUNT]",
  cost: topKListCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count > 3) return reply.error(wrongArityText(topkList));
    const hasCounts = argv.count === 3;
    if (hasCounts && !argv.isWord(2, "WITHCOUNT")) return reply.error("WITHCOUNT keyword expected");
    const topK = requireTopK(context);
    if (topK === null) return;
    const items = topK.list();
    reply.array(items.length * (hasCounts ? 2 : 1));
    for (const { item, count } of items) {
      reply.bulk(item);
      if (hasCounts) reply.integer(count);
    }
  },
});

export const topkInfo: ReadCommand = read("topk.info", TOP_K, {
  summary: "Returns information about a top-k list",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const { reply } = context;
    const topK = requireTopK(context);
    if (topK === null) return;
    const { k, width, depth, decay } = topK.settings;
    reply.map(4);
    reply.simple("k");
    reply.integer(k);
    reply.simple("width");
    reply.integer(width);
    reply.simple("depth");
    reply.integer(depth);
    reply.simple("decay");
    reply.double(decay);
  },
});

/** Returns null after an error reply. */
function requireTopK(context: KeyContext, find: typeof findOfType = findOfTypeToRead): TopK | null {
  const ref = find(context, 1, ValueType.TopK);
  if (ref === 0) context.reply.error("TopK: key does not exist");
  return ref === 0 || ref === OTHER_TYPE ? null : TopK.at(context.keyspace, ref);
}

function requireTopKToChange(context: KeyContext): TopK | null {
  return requireTopK(context, findOfType);
}

/** Counts the item in argument `index`, and replies with the item that it expelled, if any. */
function countItem(context: WriteContext, topK: TopK, index: number, increment: number): void {
  const { argv, reply } = context;
  if (!topK.hasRoomFor(argv.length(index)))
    return reply.error(`TopK: the item is too long: ${TOO_LARGE}`);
  const expelled = topK.add(argv.bytes(index), increment, context);
  if (expelled === null) reply.nullBulk();
  else reply.bulk(expelled);
}
