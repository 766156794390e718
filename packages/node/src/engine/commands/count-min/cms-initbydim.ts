import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { makeCountMinSketch } from "./make-sketch.ts";
import { dimensionsCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CMS.INITBYDIM key width depth */
export const cmsInitbydim: WriteCommand = {
  kind: "write",
  name: "cms.initbydim",
  summary: "Creates a count-min sketch with the given width and depth",
  differs: "a sketch is limited to 64 MiB",
  complexity: "O(1)",
  since: "2.0.0",
  group: "probabilistic",
  arity: 4,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "width", type: "integer" }, { name: "depth", type: "integer" }],
  grows: "anyhow",
  cost: dimensionsCost,
  run: runInitbydim,
};

function runInitbydim(context: WriteContext): void {
  const { argv } = context;
  makeCountMinSketch(context, "cms.initbydim", () => {
    const width = readInteger(argv, 2);
    if (!(width >= 1)) return "CMS: invalid width";
    const depth = readInteger(argv, 3);
    return depth >= 1 ? [width, depth] : "CMS: invalid depth";
  });
}
