import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { BloomFilter } from "./bloom-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.CARD key */
export const bfCard: ReadCommand = {
  kind: "read",
  name: "bf.card",
  summary: "Returns the number of unique items added to a Bloom filter",
  complexity: "O(1)",
  since: "2.4.4",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: bloomCost,
  run: runCard,
};

function runCard(context: KeyContext): void {
  const ref = findOfTypeToRead(context, 1, ValueType.Bloom);
  if (ref === OTHER_TYPE) return;
  context.reply.integer(ref === 0 ? 0 : BloomFilter.at(context.keyspace, ref).items);
}
