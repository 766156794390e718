import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { log10 } from "../../lua/numbers/elementary.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { makeCountMinSketch } from "./make-sketch.ts";
import { probabilityCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CMS.INITBYPROB key error probability */
export const cmsInitbyprob: WriteCommand = {
  kind: "write",
  name: "cms.initbyprob",
  summary: "Creates a count-min sketch for the given error tolerance",
  differs: "a sketch is limited to 64 MiB",
  complexity: "O(1)",
  since: "2.0.0",
  group: "probabilistic",
  arity: 4,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "error", type: "double" }, { name: "probability", type: "double" }],
  grows: "anyhow",
  cost: probabilityCost,
  run: runInitbyprob,
};

function runInitbyprob(context: WriteContext): void {
  const { argv } = context;
  makeCountMinSketch(context, "cms.initbyprob", () => {
    const error = readNumber(argv, 2);
    if (!(error > 0 && error < 1)) return "CMS: invalid overestimation value";
    const probability = readNumber(argv, 3);
    if (!(probability > 0 && probability < 1)) return "CMS: invalid prob value";
    return [Math.ceil(2 / error), depthFor(probability)];
  });
}

/** In single precision, as RedisBloom counts. */
function depthFor(probability: number): number {
  const [wanted, half] = [probability, 0.5].map((share) => Math.fround(log10(Math.fround(share))));
  return Math.ceil(Math.fround(wanted / half));
}
