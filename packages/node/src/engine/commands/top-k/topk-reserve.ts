import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readInteger, readNumber } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { TopK, type TopKSettings } from "./top-k.ts";
import { topKReserveCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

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
