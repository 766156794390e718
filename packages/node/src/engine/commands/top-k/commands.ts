/** The commands on top-k sketches. */
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY } from "../key-specs.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { CHANGED_KEY, GROWN_KEY, READ_KEY } from "../sketch/key-specs.ts";
import { readInteger, readNumber } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { topKCost, topKIncrementCost, topKListCost, topKReserveCost } from "./costs.ts";
import { countItem, requireTopK, requireTopKToChange } from "./found-top-k.ts";
import { TopK, type TopKSettings } from "./top-k.ts";

/** TOPK.RESERVE key topk [width depth decay] */
export const topkReserve: WriteCommand = {
  kind: "write",
  name: "topk.reserve",
  summary: "Creates an empty top-k list",
  differs: "a top-k list is limited to 64 MiB, including its items",
  complexity: "O(1)",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "topk", type: "integer" },
    {
      name: "params",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "width", type: "integer" },
        { name: "depth", type: "integer" },
        { name: "decay", type: "double" },
      ],
    },
  ],
  grows: "anyhow",
  cost: topKReserveCost,
  run: runReserve,
};

const COUNT_MAX = 0xffffffff;
const DEFAULTS = { width: 8, depth: 7, decay: 0.9 } as const;

function runReserve(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count !== 3 && argv.count !== 6) {
    reply.error(wrongArityText(topkReserve));
    return;
  }
  if (findKey(context, 1) !== 0) {
    reply.error("TopK: key already exists");
    return;
  }
  const settings = readSettings(argv);
  if (typeof settings === "string") {
    reply.error(settings);
  } else if (TopK.make(context, settings)) {
    context.changed(1, KeyEvent.Module, "topk.reserve");
    reply.ok();
  } else {
    reply.error(`ERR Insufficient memory to create topk data structure: ${TOO_LARGE}`);
  }
}

/** Or an error text. */
function readSettings(argv: Argv): TopKSettings | string {
  const k = readInteger(argv, 2);
  if (!isCount(k)) return "TopK: invalid k";
  if (argv.count === 3) return { k, ...DEFAULTS };
  const width = readInteger(argv, 3);
  if (!isCount(width)) return "TopK: invalid width";
  const depth = readInteger(argv, 4);
  if (!isCount(depth)) return "TopK: invalid depth";
  const decay = readNumber(argv, 5);
  if (decay > 0 && decay <= 1) return { k, width, depth, decay };
  return "TopK: invalid decay value. must be '<= 1' & '> 0'";
}

function isCount(value: number): boolean {
  return value >= 1 && value <= COUNT_MAX;
}

/** TOPK.ADD key item [item ...] */
export const topkAdd: WriteCommand = {
  kind: "write",
  name: "topk.add",
  summary: "Adds items to a top-k list and returns the items that were expelled",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: CHANGED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: topKCost,
  run: runAdd,
};

function runAdd(context: WriteContext): void {
  const { argv, reply } = context;
  const topK = requireTopKToChange(context);
  if (topK === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) countItem(context, topK, index, 1);
  context.changed(1, KeyEvent.Module, "topk.add");
}

/** TOPK.INCRBY key item increment [item increment ...] */
export const topkIncrby: WriteCommand = {
  kind: "write",
  name: "topk.incrby",
  summary: "Increments the counts of items in a top-k list",
  complexity: "O(N*(D*I+K)) for N items, D rows, increments of I, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: CHANGED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    {
      name: "items",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "item", type: "string" },
        { name: "increment", type: "integer" },
      ],
    },
  ],
  cost: topKIncrementCost,
  run: runIncrby,
};

const INCREMENT_MAX = 100_000;
/** With the blanks that RedisBloom has in it. */
const WRONG_INCREMENT = `TopK: increment must be an integer greater or equal to 0${" ".repeat(28)}and smaller or equal to 100,000`;

function runIncrby(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count % 2 === 1) {
    reply.error(wrongArityText(topkIncrby));
    return;
  }
  const topK = requireTopKToChange(context);
  if (topK === null) return;
  const increments: number[] = [];
  for (let index = 3; index < argv.count; index += 2) {
    const increment = readInteger(argv, index);
    if (!(increment >= 0 && increment <= INCREMENT_MAX)) break;
    increments.push(increment);
  }
  // Those before a wrong one count; it is the last that is answered.
  const isWhole = increments.length === (argv.count - 2) / 2;
  reply.array(increments.length + (isWhole ? 0 : 1));
  for (const [place, increment] of increments.entries()) {
    countItem(context, topK, 2 + 2 * place, increment);
  }
  if (!isWhole) reply.error(WRONG_INCREMENT);
  if (increments.length > 0) context.changed(1, KeyEvent.Module, "topk.incrby");
}

/** TOPK.QUERY key item [item ...] */
export const topkQuery: ReadCommand = {
  kind: "read",
  name: "topk.query",
  summary: "Checks whether each item is in a top-k list",
  complexity: "O(N*K) for N items, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: topKCost,
  run: runQuery,
};

function runQuery(context: KeyContext): void {
  const { argv, reply } = context;
  const topK = requireTopK(context);
  if (topK === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) reply.boolean(topK.has(argv.bytes(index)));
}

/** TOPK.COUNT key item [item ...] */
export const topkCount: ReadCommand = {
  kind: "read",
  name: "topk.count",
  summary: "Returns the estimated counts of items",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: topKCost,
  run: runCount,
};

function runCount(context: KeyContext): void {
  const { argv, reply } = context;
  const topK = requireTopK(context);
  if (topK === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) reply.integer(topK.count(argv.bytes(index)));
}

/** TOPK.LIST key [WITHCOUNT] */
export const topkList: ReadCommand = {
  kind: "read",
  name: "topk.list",
  summary: "Lists the items in a top-k list",
  complexity: "O(K*log(K)) for K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -2,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "withcount", type: "pure-token", token: "WITHCOUNT", flags: ["optional"] },
  ],
  cost: topKListCost,
  run: runList,
};

function runList(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 3) {
    reply.error(wrongArityText(topkList));
    return;
  }
  const hasCounts = argv.count === 3;
  if (hasCounts && !argv.isWord(2, "WITHCOUNT")) {
    reply.error("WITHCOUNT keyword expected");
    return;
  }
  const topK = requireTopK(context);
  if (topK === null) return;
  const items = topK.list();
  reply.array(items.length * (hasCounts ? 2 : 1));
  for (const { item, count } of items) {
    reply.bulk(item);
    if (hasCounts) reply.integer(count);
  }
}

/** TOPK.INFO key */
export const topkInfo: ReadCommand = {
  kind: "read",
  name: "topk.info",
  summary: "Returns information about a top-k list",
  complexity: "O(1)",
  since: "2.0.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runInfo,
};

function runInfo(context: KeyContext): void {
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
}
