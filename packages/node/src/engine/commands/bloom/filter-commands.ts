/** The commands that create and describe a Bloom filter. */
import { ValueType } from "@ferrite/storage";
import { formatGeneral } from "../../lua/numbers/number-text.ts";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import { read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { placeOf, readNumber } from "../sketch/options.ts";
import { BloomFilter, type BloomPart, type BloomSettings } from "./bloom-filter.ts";
import { bloomCost, bloomReserveCost } from "./costs.ts";
import { DEFAULTS, EXPANSION_MAX, makeFilter, requireFilter } from "./found-filter.ts";
import { integerAt } from "../arguments/integer.ts";

const ARGUMENTS_MAX = 7;
const OPTIONS_AT = 4;

const FACTS = { group: "probabilistic", since: "1.0.0", flags: ["fast"], cost: bloomCost } as const;

export const bfReserve: WriteCommand = write("bf.reserve", FACTS, {
  summary: "Creates an empty Bloom filter",
  differs: "a filter is limited to 64 MiB",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax: "key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]",
  grows: "anyhow",
  cost: bloomReserveCost,
  run(context) {
    const { argv, reply } = context;
    const settings = readSettings(argv);
    if (typeof settings === "string") return reply.error(settings);
    const ref = findOfType(context, 1, ValueType.Bloom);
    if (ref === OTHER_TYPE) return;
    if (ref !== 0) return reply.error("ERR item exists");
    if (makeFilter(context, settings) === null) return;
    context.changed(1, KeyEvent.Module, "bf.reserve");
    reply.ok();
  },
});

/** Returns the settings, or an error text. */
function readSettings(argv: Argv): BloomSettings | string {
  if (argv.count > ARGUMENTS_MAX) return wrongArityText(bfReserve);
  const errorRate = readNumber(argv, 2);
  if (Number.isNaN(errorRate)) return "ERR bad error rate";
  if (errorRate <= 0 || errorRate >= 1) return "ERR (0 < error rate range < 1) ";
  const capacity = integerAt(argv, 3);
  if (Number.isNaN(capacity)) return "ERR bad capacity";
  if (capacity <= 0) return "ERR (capacity should be larger than 0)";
  const isFixed = placeOf(argv, "NONSCALING", OPTIONS_AT) > 0;
  const expansionAt = placeOf(argv, "EXPANSION", OPTIONS_AT);
  if (expansionAt < 0) return { ...DEFAULTS, capacity, errorRate, isFixed };
  if (expansionAt + 1 === argv.count) return "ERR no expansion";
  if (isFixed) return "Nonscaling filters cannot expand";
  const expansion = integerAt(argv, expansionAt + 1);
  if (!(expansion >= 0 && expansion <= EXPANSION_MAX)) return "ERR bad expansion";
  return { capacity, errorRate, expansion, isFixed: expansion === 0 };
}

export const bfCard: ReadCommand = read("bf.card", FACTS, {
  summary: "Returns the number of unique items added to a Bloom filter",
  since: "2.4.4",
  syntax: "key",
  run(context) {
    const ref = findOfTypeToRead(context, 1, ValueType.Bloom);
    if (ref === OTHER_TYPE) return;
    context.reply.integer(ref === 0 ? 0 : BloomFilter.at(context.keyspace, ref).items);
  },
});

export const bfInfo: ReadCommand = read("bf.info", FACTS, {
  summary: "Returns information about a Bloom filter",
  syntax: "key [single_value: CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]",
  run(context) {
    const { argv, reply } = context;
    if (argv.count > 3) return reply.error(wrongArityText(bfInfo));
    const filter = requireFilter(context);
    if (filter === null) return;
    if (argv.count === 2) {
      reply.map(FIELDS.length);
      for (const field of FIELDS) replyField(reply, field, filter);
      return;
    }
    const field = FIELDS.find(({ word }) => argv.isWord(2, word));
    if (field === undefined) reply.error("Invalid information value");
    else if (reply.protocol === 3) {
      reply.map(1);
      replyField(reply, field, filter);
    } else {
      reply.array(1);
      replyValue(reply, field.read(filter));
    }
  },
});

/** RedisBloom's overhead per filter and per part, which the reported size includes. */
const FILTER_BYTES = 32;
const PART_BYTES = 64;

interface Field {
  readonly word: string;
  readonly name: string;
  /** Returns null if the field does not apply to this filter. */
  read(filter: BloomFilter): number | null;
}

const FIELDS: readonly Field[] = [
  {
    word: "CAPACITY",
    name: "Capacity",
    read: ({ parts }) => parts.reduce((sum, { capacity }) => sum + capacity, 0),
  },
  {
    word: "SIZE",
    name: "Size",
    read: ({ parts }) => parts.reduce((sum, { bytes }) => sum + PART_BYTES + bytes, FILTER_BYTES),
  },
  { word: "FILTERS", name: "Number of filters", read: ({ partCount }) => partCount },
  { word: "ITEMS", name: "Number of items inserted", read: ({ items }) => items },
  {
    word: "EXPANSION",
    name: "Expansion rate",
    read: ({ isFixed, expansion }) => (isFixed ? null : expansion),
  },
];

function replyField(reply: Reply, field: Field, filter: BloomFilter): void {
  reply.simple(field.name);
  replyValue(reply, field.read(filter));
}

function replyValue(reply: Reply, value: number | null): void {
  if (value === null) reply.nullBulk();
  else reply.integer(value);
}

/** BF.DEBUG key: undocumented in RedisBloom, but the tests of client libraries use it. */
export const bfDebug: ReadCommand = read("bf.debug", FACTS, {
  summary: "Returns information about each part of a Bloom filter",
  complexity: "O(N) where N is the number of parts",
  syntax: "key",
  run(context) {
    const { reply } = context;
    const filter = requireFilter(context);
    if (filter === null) return;
    const { items, parts } = filter;
    reply.array(1 + parts.length);
    reply.bulkText(`size:${items}`);
    for (const part of parts) reply.bulkText(describePart(part));
  },
});

/** The default precision of C's `%g`. */
const RATIO_DIGITS = 6;

function describePart({ bytes, hashes, capacity, items, errorRate }: BloomPart): string {
  const ratio = formatGeneral(errorRate, RATIO_DIGITS, false);
  return `bytes:${bytes} bits:${bytes * 8} hashes:${hashes} hashwidth:64 capacity:${capacity} size:${items} ratio:${ratio}`;
}
