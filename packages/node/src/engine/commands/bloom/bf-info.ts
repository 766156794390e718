import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Reply } from "../../resp/reply.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import type { BloomFilter } from "./bloom-filter.ts";
import { requireFilter } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.INFO key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION] */
export const bfInfo: ReadCommand = {
  kind: "read",
  name: "bf.info",
  summary: "Returns information about a Bloom filter",
  complexity: "O(1)",
  since: "1.0.0",
  group: "probabilistic",
  arity: -2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    {
      name: "single_value",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "capacity", type: "pure-token", token: "CAPACITY" },
        { name: "size", type: "pure-token", token: "SIZE" },
        { name: "filters", type: "pure-token", token: "FILTERS" },
        { name: "items", type: "pure-token", token: "ITEMS" },
        { name: "expansion", type: "pure-token", token: "EXPANSION" },
      ],
    },
  ],
  cost: bloomCost,
  run: runInfo,
};

/** What RedisBloom takes besides the bits: for a filter, and for each part. */
const FILTER_BYTES = 32;
const PART_BYTES = 64;

interface Field {
  readonly word: string;
  readonly name: string;
  /** Null: there is none. */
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

function runInfo(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 3) {
    reply.error(wrongArityText(bfInfo));
    return;
  }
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
}

function replyField(reply: Reply, field: Field, filter: BloomFilter): void {
  reply.simple(field.name);
  replyValue(reply, field.read(filter));
}

function replyValue(reply: Reply, value: number | null): void {
  if (value === null) reply.nullBulk();
  else reply.integer(value);
}
