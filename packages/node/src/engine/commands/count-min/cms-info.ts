import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireSketch } from "./found-sketch.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** CMS.INFO key */
export const cmsInfo: ReadCommand = {
  kind: "read",
  name: "cms.info",
  summary: "Returns information about a count-min sketch",
  complexity: "O(1)",
  since: "2.0.0",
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

function runInfo(context: KeyContext): void {
  const { reply } = context;
  const sketch = requireSketch(context, 1);
  if (sketch === null) return;
  reply.map(3);
  reply.simple("width");
  reply.integer(sketch.width);
  reply.simple("depth");
  reply.integer(sketch.depth);
  reply.simple("count");
  reply.integer(sketch.count);
}
