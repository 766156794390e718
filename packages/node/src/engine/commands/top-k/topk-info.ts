import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireTopK } from "./found-top-k.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** TOPK.INFO key */
export const topkInfo: ReadCommand = {
  kind: "read",
  name: "topk.info",
  summary: "Returns information about a top-k list",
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
  const topK = requireTopK(context);
  if (topK === null) return;
  const { k, width, depth, decay } = topK.settings;
  reply.map(4);
  reply.simple("k");
  reply.integer(k);
  reply.simple("width");
  reply.integer(width);
  reply.simple("depth");
  reply.integer(depth);
  reply.simple("decay");
  reply.double(decay);
}
