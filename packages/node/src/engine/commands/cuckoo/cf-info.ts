import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireFilter } from "./found-filter.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.INFO key */
export const cfInfo: ReadCommand = {
  kind: "read",
  name: "cf.info",
  summary: "Returns information about a cuckoo filter",
  complexity: "O(1)",
  since: "1.0.0",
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

/** What RedisBloom takes besides the slots: for a filter, and for each part. */
const FILTER_BYTES = 40;
const PART_BYTES = 16;

function runInfo(context: KeyContext): void {
  const { reply } = context;
  const filter = requireFilter(context);
  if (filter === null) return;
  const { settings, partCount, items, deleted } = filter;
  const facts: readonly (readonly [string, number])[] = [
    ["Size", FILTER_BYTES + PART_BYTES * partCount + filter.slotBytes],
    ["Number of buckets", settings.buckets],
    ["Number of filters", partCount],
    ["Number of items inserted", items],
    ["Number of items deleted", deleted],
    ["Bucket size", settings.bucketSize],
    ["Expansion rate", settings.expansion],
    ["Max iterations", settings.iterations],
  ];
  reply.map(facts.length);
  for (const [name, value] of facts) {
    reply.simple(name);
    reply.integer(value);
  }
}
