import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireSketch } from "./found-sketch.ts";
import { countMinCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CMS.QUERY key item [item ...] */
export const cmsQuery: ReadCommand = {
  kind: "read",
  name: "cms.query",
  summary: "Returns the estimated counts of items, which are never below the true counts",
  complexity: "O(N*D) for N items, D rows",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: countMinCost,
  run: runQuery,
};

function runQuery(context: KeyContext): void {
  const { argv, reply } = context;
  const sketch = requireSketch(context, 1);
  if (sketch === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    reply.integer(sketch.query(argv.buffer, argv.starts[index], argv.ends[index]));
  }
}
