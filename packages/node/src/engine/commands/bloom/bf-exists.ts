import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findFilter } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.EXISTS key item */
export const bfExists: ReadCommand = {
  kind: "read",
  name: "bf.exists",
  summary: "Checks whether an item may have been added to a Bloom filter",
  complexity: "O(K) for K hashes",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string" }],
  cost: bloomCost,
  run: runExists,
};

function runExists(context: KeyContext): void {
  const { argv, reply } = context;
  const filter = findFilter(context);
  reply.boolean(filter !== null && filter.has(argv.buffer, argv.starts[2], argv.ends[2]));
}
