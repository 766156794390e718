/** The commands that create and describe a cuckoo filter. */
import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { placeOf, replyCounts } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { cuckooReserveCost } from "./costs.ts";
import { CuckooFilter, type CuckooSettings } from "./cuckoo-filter.ts";
import { DEFAULTS, settingsFor, requireFilter } from "./found-filter.ts";
import { integerAt } from "../arguments/integer.ts";

export const cfReserve: WriteCommand = write("cf.reserve", "probabilistic", {
  summary: "Creates an empty cuckoo filter",
  differs: "a filter is limited to 64 MiB",
  since: "1.0.0",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax:
    "key capacity:integer [BUCKETSIZE bucketsize:integer] " +
    "[MAXITERATIONS maxiterations:integer] [EXPANSION expansion:integer]",
  grows: "anyhow",
  cost: cuckooReserveCost,
  run(context) {
    const { argv, reply } = context;
    const settings = readSettings(argv);
    if (typeof settings === "string") return reply.error(settings);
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
  },
});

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

/** Returns the settings, or an error text. */
function readSettings(argv: Argv): CuckooSettings | string {
  if (argv.count % 2 === 0) return wrongArityText(cfReserve);
  const capacity = integerAt(argv, 2);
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
  const value = integerAt(argv, at + 1);
  if (Number.isNaN(value)) return `Couldn't parse ${word}`;
  if (value < min) {
    return `${word} parameter needs to be a ${min === 0 ? "non-negative" : "positive"} integer`;
  }
  return value > max ? `${word} parameter needs to be at most ${max}` : value;
}

export const cfInfo: ReadCommand = read("cf.info", "probabilistic", {
  summary: "Returns information about a cuckoo filter",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const filter = requireFilter(context);
    if (filter === null) return;
    const { settings, partCount, items, deleted } = filter;
    replyCounts(context.reply, {
      Size: FILTER_BYTES + PART_BYTES * partCount + filter.slotBytes,
      "Number of buckets": settings.buckets,
      "Number of filters": partCount,
      "Number of items inserted": items,
      "Number of items deleted": deleted,
      "Bucket size": settings.bucketSize,
      "Expansion rate": settings.expansion,
      "Max iterations": settings.iterations,
    });
  },
});

/** RedisBloom's overhead per filter and per part, which the reported size includes. */
const FILTER_BYTES = 40;
const PART_BYTES = 16;

/** CF.DEBUG key: CF.INFO in one line, for tests. */
export const cfDebug: ReadCommand = read("cf.debug", "probabilistic", {
  summary: "Returns information about a cuckoo filter in one line",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const filter = requireFilter(context);
    if (filter === null) return;
    const { settings, partCount, items, deleted } = filter;
    const { bucketSize, buckets, iterations, expansion } = settings;
    context.reply.bulkText(
      `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deleted} filters:${partCount} max_iterations:${iterations} expansion:${expansion}`,
    );
  },
});
