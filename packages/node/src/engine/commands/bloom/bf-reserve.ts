import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { placeOf, readInteger, readNumber } from "../sketch/options.ts";
import type { BloomSettings } from "./bloom-filter.ts";
import { DEFAULTS, EXPANSION_MAX, makeFilter } from "./found-filter.ts";
import { bloomReserveCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

const ARGUMENTS_MAX = 7;
const OPTIONS_AT = 4;

/** BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING] */
export const bfReserve: WriteCommand = {
  kind: "write",
  name: "bf.reserve",
  summary: "Creates an empty Bloom filter",
  differs: "a filter is limited to 64 MiB",
  complexity: "O(1)",
  since: "1.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "error_rate", type: "double" },
    { name: "capacity", type: "integer" },
    { name: "expansion", type: "integer", token: "EXPANSION", flags: ["optional"] },
    { name: "nonscaling", type: "pure-token", token: "NONSCALING", flags: ["optional"] },
  ],
  grows: "anyhow",
  cost: bloomReserveCost,
  run: runReserve,
};

function runReserve(context: WriteContext): void {
  const { argv, reply } = context;
  const settings = readSettings(argv);
  if (typeof settings === "string") {
    reply.error(settings);
    return;
  }
  const ref = findOfType(context, 1, ValueType.Bloom);
  if (ref === OTHER_TYPE) return;
  if (ref !== 0) {
    reply.error("ERR item exists");
    return;
  }
  if (makeFilter(context, settings) === null) return;
  context.changed(1, KeyEvent.Module, "bf.reserve");
  reply.ok();
}

/** Or an error text. */
function readSettings(argv: Argv): BloomSettings | string {
  if (argv.count > ARGUMENTS_MAX) return wrongArityText(bfReserve);
  const errorRate = readNumber(argv, 2);
  if (Number.isNaN(errorRate)) return "ERR bad error rate";
  if (errorRate <= 0 || errorRate >= 1) return "ERR (0 < error rate range < 1) ";
  const capacity = readInteger(argv, 3);
  if (Number.isNaN(capacity)) return "ERR bad capacity";
  if (capacity <= 0) return "ERR (capacity should be larger than 0)";
  const isFixed = placeOf(argv, "NONSCALING", OPTIONS_AT) > 0;
  const expansionAt = placeOf(argv, "EXPANSION", OPTIONS_AT);
  if (expansionAt < 0) return { ...DEFAULTS, capacity, errorRate, isFixed };
  if (expansionAt + 1 === argv.count) return "ERR no expansion";
  if (isFixed) return "Nonscaling filters cannot expand";
  const expansion = readInteger(argv, expansionAt + 1);
  if (!(expansion >= 0 && expansion <= EXPANSION_MAX)) return "ERR bad expansion";
  return { capacity, errorRate, expansion, isFixed: expansion === 0 };
}
