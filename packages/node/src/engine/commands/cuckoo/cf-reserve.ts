import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { placeOf, readInteger } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { CuckooFilter, type CuckooSettings } from "./cuckoo-filter.ts";
import { DEFAULTS, settingsFor } from "./filter-to-fill.ts";
import { cuckooReserveCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.RESERVE key capacity [BUCKETSIZE bucketsize] [MAXITERATIONS maxiterations] [EXPANSION expansion] */
export const cfReserve: WriteCommand = {
  kind: "write",
  name: "cf.reserve",
  summary: "Creates an empty cuckoo filter",
  differs: "a filter is limited to 64 MiB",
  complexity: "O(1)",
  since: "1.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "capacity", type: "integer" },
    { name: "bucketsize", type: "integer", token: "BUCKETSIZE", flags: ["optional"] },
    { name: "maxiterations", type: "integer", token: "MAXITERATIONS", flags: ["optional"] },
    { name: "expansion", type: "integer", token: "EXPANSION", flags: ["optional"] },
  ],
  grows: "anyhow",
  cost: cuckooReserveCost,
  run: runReserve,
};

interface Option {
  readonly word: string;
  readonly absent: number;
  readonly min: number;
  readonly max: number;
}

const ITERATIONS: Option = {
  word: "MAXITERATIONS",
  absent: DEFAULTS.iterations,
  min: 1,
  max: 65_535,
};
const BUCKET_SIZE: Option = { word: "BUCKETSIZE", absent: DEFAULTS.bucketSize, min: 1, max: 255 };
const EXPANSION: Option = { word: "EXPANSION", absent: DEFAULTS.expansion, min: 0, max: 32_768 };

function runReserve(context: WriteContext): void {
  const { argv, reply } = context;
  const settings = readSettings(argv);
  if (typeof settings === "string") {
    reply.error(settings);
    return;
  }
  const ref = findOfType(context, 1, ValueType.Cuckoo);
  if (ref === OTHER_TYPE) return;
  if (ref !== 0) {
    reply.error("ERR item exists");
  } else if (CuckooFilter.make(context, settings) === null) {
    reply.error(`Couldn't create Cuckoo Filter: ${TOO_LARGE}`);
  } else {
    context.changed(1, KeyEvent.Module, "cf.reserve");
    reply.ok();
  }
}

/** Or an error text. */
function readSettings(argv: Argv): CuckooSettings | string {
  if (argv.count % 2 === 0) return wrongArityText(cfReserve);
  const capacity = readInteger(argv, 2);
  if (Number.isNaN(capacity)) return "Bad capacity";
  const iterations = readOption(argv, ITERATIONS);
  if (typeof iterations === "string") return iterations;
  const bucketSize = readOption(argv, BUCKET_SIZE);
  if (typeof bucketSize === "string") return bucketSize;
  const expansion = readOption(argv, EXPANSION);
  if (typeof expansion === "string") return expansion;
  if (bucketSize * 2 > capacity) return "Capacity must be at least (BucketSize * 2)";
  return settingsFor(capacity, { bucketSize, iterations, expansion });
}

function readOption(argv: Argv, { word, absent, min, max }: Option): number | string {
  const at = placeOf(argv, word, 3);
  if (at < 0) return absent;
  const value = readInteger(argv, at + 1);
  if (Number.isNaN(value)) return `Couldn't parse ${word}`;
  if (value < min) {
    return `${word} parameter needs to be a ${min === 0 ? "non-negative" : "positive"} integer`;
  }
  return value > max ? `${word} parameter needs to be at most ${max}` : value;
}
