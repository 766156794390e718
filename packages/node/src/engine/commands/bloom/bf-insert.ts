import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readInteger, readNumber } from "../sketch/options.ts";
import { addItems } from "./add-items.ts";
import type { BloomSettings } from "./bloom-filter.ts";
import { DEFAULTS, EXPANSION_MAX, filterToFill } from "./found-filter.ts";
import { bloomInsertCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...] */
export const bfInsert: WriteCommand = {
  kind: "write",
  name: "bf.insert",
  summary: "Adds items to a Bloom filter, creating it with the given options if needed",
  complexity: "O(K*N) for K hashes, N items",
  since: "1.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "capacity", type: "integer", token: "CAPACITY", flags: ["optional"] },
    { name: "error", type: "double", token: "ERROR", flags: ["optional"] },
    { name: "expansion", type: "integer", token: "EXPANSION", flags: ["optional"] },
    { name: "nocreate", type: "pure-token", token: "NOCREATE", flags: ["optional"] },
    { name: "nonscaling", type: "pure-token", token: "NONSCALING", flags: ["optional"] },
    { name: "items", type: "pure-token", token: "ITEMS" },
    { name: "item", type: "string", flags: ["multiple"] },
  ],
  grows: "whenNew",
  cost: bloomInsertCost,
  run: runInsert,
};

interface Options extends BloomSettings {
  readonly mayCreate: boolean;
  readonly itemsAt: number;
}

function runInsert(context: WriteContext): void {
  const { argv, reply } = context;
  const options = readOptions(argv);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  const filter = filterToFill(context, options.mayCreate ? options : null);
  if (filter !== null) addItems(context, filter, options.itemsAt, "bf.insert");
}

/** Or an error text. */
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

/** Takes an option with a value; an error text when it is none. */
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
  const value = isError ? readNumber(argv, index + 1) : readInteger(argv, index + 1);
  const name = isCapacity ? "capacity" : isError ? "errorRate" : "expansion";
  options[name] = value;
  if (!Number.isNaN(value)) return null;
  return isError ? "Bad error rate" : `Bad ${name}`;
}
