import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { addItems } from "./add-items.ts";
import { DEFAULTS, filterToFill } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.MADD key item [item ...] */
export const bfMadd: WriteCommand = {
  kind: "write",
  name: "bf.madd",
  summary: "Adds items to a Bloom filter, creating the filter if needed",
  complexity: "O(K*N) for K hashes, N items",
  since: "1.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: bloomCost,
  run: runMadd,
};

function runMadd(context: WriteContext): void {
  const filter = filterToFill(context, DEFAULTS);
  if (filter !== null) addItems(context, filter, 2, "bf.madd");
}
