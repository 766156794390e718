import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { KeyEvent } from "../key-event.ts";
import { MERGED_KEYS } from "../sketch/key-specs.ts";
import { placeOf, readInteger } from "../sketch/options.ts";
import type { CountMinSketch, WeightedSketch } from "./count-min-sketch.ts";
import { requireSketch, requireSketchToChange } from "./found-sketch.ts";
import { countMinMergeCost } from "./costs.ts";

/** CMS.MERGE destination numkeys source [source ...] [WEIGHTS weight [weight ...]] */
export const cmsMerge: WriteCommand = {
  kind: "write",
  name: "cms.merge",
  summary: "Merges count-min sketches of equal dimensions into a weighted sum",
  complexity: "O(N*M) for N sketches of M cells",
  since: "2.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "slow"],
  keySpecs: MERGED_KEYS,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "source", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
  ],
  cost: countMinMergeCost,
  run: runMerge,
};

const SOURCES_AT = 3;

function runMerge(context: WriteContext): void {
  const { argv, reply } = context;
  // Before any key: the rules can not name them where their number is wrong.
  const count = readInteger(argv, 2);
  const weightsAt = placeOf(argv, "WEIGHTS", SOURCES_AT);
  const refusal = refuse(argv.count, count, weightsAt);
  if (refusal !== null) {
    reply.error(refusal);
    return;
  }
  const destination = requireSketchToChange(context);
  if (destination === null) return;
  const parts = readParts(context, destination, count, weightsAt);
  if (parts === null) return;
  if (!destination.become(parts)) {
    reply.error("CMS: MERGE overflow");
    return;
  }
  context.changed(1, KeyEvent.Module, "cms.merge");
  reply.ok();
}

function refuse(argumentCount: number, count: number, weightsAt: number): string | null {
  if (Number.isNaN(count)) return "CMS: invalid numkeys";
  if (count <= 0) return "CMS: Number of keys must be positive";
  const sourcesEnd = SOURCES_AT + count;
  if (weightsAt < 0) return argumentCount === sourcesEnd ? null : "CMS: wrong number of keys";
  const isWhole = weightsAt === sourcesEnd && argumentCount === sourcesEnd + 1 + count;
  return isWhole ? null : "CMS: wrong number of keys/weights";
}

/** Null after an answer. */
function readParts(
  context: WriteContext,
  { width, depth }: CountMinSketch,
  count: number,
  weightsAt: number,
): readonly WeightedSketch[] | null {
  const { argv, reply } = context;
  const parts: WeightedSketch[] = [];
  for (let place = 0; place < count; place++) {
    const at = weightsAt + 1 + place;
    const weight = weightsAt < 0 ? 1 : parseInteger(argv.buffer, argv.starts[at], argv.ends[at]);
    if (weight === null) {
      reply.error("CMS: invalid weight value");
      return null;
    }
    const sketch = requireSketch(context, SOURCES_AT + place);
    if (sketch === null) return null;
    if (sketch.width !== width || sketch.depth !== depth) {
      reply.error("CMS: width/depth is not equal");
      return null;
    }
    parts.push({ sketch, weight });
  }
  return parts;
}
