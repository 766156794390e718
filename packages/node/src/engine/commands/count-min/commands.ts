/** The commands on count-min sketches. */
import { log10 } from "../../lua/numbers/elementary.ts";
import type { Argv } from "../../resp/argv.ts";
import { parseInteger, integerAt } from "../arguments/integer.ts";
import { read, write, type SharedFacts } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext, KeyContext } from "../command.ts";
import { basicCost, endOfKeys } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY, MERGED_KEYS } from "../sketch/key-specs.ts";
import { placeOf, readNumber, replyCounts } from "../sketch/options.ts";
import { CELL_MAX, type WeightedSketch, CountMinSketch } from "./count-min-sketch.ts";
import { ValueType } from "@ferrite/storage";
import { addHashing, creationCost } from "../sketch/costs.ts";
import type { Cost } from "../views/budget-view.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE, findKey } from "../lookup.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { refused } from "../error-texts.ts";

const countMinCost: Cost = (estimate) => {
  const ref = estimate.find(1, ValueType.CountMin);
  if (ref !== 0) addHashing(estimate, CountMinSketch.at(estimate.keyspace, ref).depth);
};

const countMinMergeCost: Cost = (estimate) =>
  estimate.work(estimate.valueBytes(1) * (endOfKeys(estimate.argv, 2) - 2) * 8);

const dimensionsCost: Cost = creationCost((argv) => integerAt(argv, 2) * integerAt(argv, 3) * 4);

const probabilityCost: Cost = creationCost((argv) => {
  let depth = 0;
  for (let chance = readNumber(argv, 3); chance > 0 && chance < 1; chance *= 2) depth++;
  return (2 / readNumber(argv, 2)) * depth * 4;
});

const CREATION = {
  group: "probabilistic",
  differs: "a sketch is limited to 64 MiB",
  since: "2.0.0",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  grows: "anyhow",
} satisfies SharedFacts;

export const cmsInitbydim: WriteCommand = write("cms.initbydim", CREATION, {
  summary: "Creates a count-min sketch with the given width and depth",
  syntax: "key width:integer depth:integer",
  cost: dimensionsCost,
  run(context) {
    const { argv } = context;
    makeCountMinSketch(context, "cms.initbydim", () => {
      const width = integerAt(argv, 2);
      if (!(width >= 1)) return "CMS: invalid width";
      const depth = integerAt(argv, 3);
      return depth >= 1 ? [width, depth] : "CMS: invalid depth";
    });
  },
});

export const cmsInitbyprob: WriteCommand = write("cms.initbyprob", CREATION, {
  summary: "Creates a count-min sketch for the given error tolerance",
  syntax: "key error:double probability:double",
  cost: probabilityCost,
  run(context) {
    const { argv } = context;
    makeCountMinSketch(context, "cms.initbyprob", () => {
      const error = readNumber(argv, 2);
      if (!(error > 0 && error < 1)) return "CMS: invalid overestimation value";
      const probability = readNumber(argv, 3);
      if (!(probability > 0 && probability < 1)) return "CMS: invalid prob value";
      return [Math.ceil(2 / error), depthFor(probability)];
    });
  },
});

/** Computes in single precision, as RedisBloom does. */
function depthFor(probability: number): number {
  const [wanted, half] = [probability, 0.5].map((share) => Math.fround(log10(Math.fround(share))));
  return Math.ceil(Math.fround(wanted / half));
}

const COUNT_MIN = { group: "probabilistic", since: "2.0.0" } as const;

export const cmsIncrby: WriteCommand = write("cms.incrby", COUNT_MIN, {
  summary: "Increments the counts of items",
  complexity: "O(N*D) for N items, D rows",
  flags: ["denyoom"],
  categories: ["fast"],
  syntax: "key <items: item increment:integer>...",
  cost: countMinCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count % 2 === 1) return reply.error(wrongArityText(cmsIncrby));
    const sketch = requireSketchToChange(context);
    if (sketch === null) return;
    const increments = readIncrements(argv);
    if (typeof increments === "string") return reply.error(increments);
    reply.array(increments.length);
    for (const [place, increment] of increments.entries()) {
      const index = 2 + 2 * place;
      const count = sketch.add(argv.buffer, argv.starts[index], argv.ends[index], increment);
      if (count === CELL_MAX) reply.error("CMS: INCRBY overflow");
      else reply.integer(count);
    }
    context.changed(1, KeyEvent.Module, "cms.incrby");
  },
});

/** Returns the increments, or an error text. */
function readIncrements(argv: Argv): readonly (number | bigint)[] | string {
  const increments: (number | bigint)[] = [];
  for (let index = 3; index < argv.count; index += 2) {
    const increment = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
    if (increment === null) return "CMS: Cannot parse number";
    if (increment < 0) return "CMS: Number cannot be negative";
    increments.push(increment);
  }
  return increments;
}

export const cmsQuery: ReadCommand = read("cms.query", COUNT_MIN, {
  summary: "Returns the estimated counts of items, which are never below the true counts",
  complexity: "O(N*D) for N items, D rows",
  flags: ["fast"],
  syntax: "key item...",
  cost: countMinCost,
  run(context) {
    const { argv, reply } = context;
    const sketch = requireSketch(context, 1);
    if (sketch === null) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.integer(sketch.query(argv.buffer, argv.starts[index], argv.ends[index]));
    }
  },
});

export const cmsInfo: ReadCommand = read("cms.info", COUNT_MIN, {
  summary: "Returns information about a count-min sketch",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const { reply } = context;
    const sketch = requireSketch(context, 1);
    if (sketch === null) return;
    replyCounts(reply, { width: sketch.width, depth: sketch.depth, count: sketch.count });
  },
});

export const cmsMerge: WriteCommand = write("cms.merge", COUNT_MIN, {
  summary: "Merges count-min sketches of equal dimensions into a weighted sum",
  complexity: "O(N*M) for N sketches of M cells",
  flags: ["denyoom", "movablekeys"],
  keySpecs: MERGED_KEYS,
  syntax: "destination:key numkeys:integer source:key... [WEIGHTS weight:integer...]",
  cost: countMinMergeCost,
  run(context) {
    const { argv, reply } = context;
    // The arguments are validated before any key is read, because the ACL check cannot find the keys if their count is wrong.
    const count = integerAt(argv, 2);
    const weightsAt = placeOf(argv, "WEIGHTS", SOURCES_AT);
    const refusal = refuse(argv.count, count, weightsAt);
    if (refusal !== null) return reply.error(refusal);
    const destination = requireSketchToChange(context);
    if (destination === null) return;
    const parts = readParts(context, destination, count, weightsAt);
    if (parts === null) return;
    if (!destination.become(parts)) return reply.error("CMS: MERGE overflow");
    context.changed(1, KeyEvent.Module, "cms.merge");
    reply.ok();
  },
});

const SOURCES_AT = 3;

function refuse(argumentCount: number, count: number, weightsAt: number): string | null {
  if (Number.isNaN(count)) return "CMS: invalid numkeys";
  if (count <= 0) return "CMS: Number of keys must be positive";
  const sourcesEnd = SOURCES_AT + count;
  if (weightsAt < 0) return argumentCount === sourcesEnd ? null : "CMS: wrong number of keys";
  const isWhole = weightsAt === sourcesEnd && argumentCount === sourcesEnd + 1 + count;
  return isWhole ? null : "CMS: wrong number of keys/weights";
}

/** Returns null after an error reply. */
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
    if (weight === null) return refused(reply, "CMS: invalid weight value");
    const sketch = requireSketch(context, SOURCES_AT + place);
    if (sketch === null) return null;
    if (sketch.width !== width || sketch.depth !== depth)
      return refused(reply, "CMS: width/depth is not equal");
    parts.push({ sketch, weight });
  }
  return parts;
}

/** Returns the sketch at argument `index`, or null after an error reply. */
function requireSketch(
  context: KeyContext,
  index: number,
  find: typeof findOfType = findOfTypeToRead,
): CountMinSketch | null {
  const ref = find(context, index, ValueType.CountMin);
  if (ref === 0) context.reply.error("CMS: key does not exist");
  return ref === 0 || ref === OTHER_TYPE ? null : CountMinSketch.at(context.keyspace, ref);
}

function requireSketchToChange(context: KeyContext): CountMinSketch | null {
  return requireSketch(context, 1, findOfType);
}

/** `read` returns the width and depth, or an error text. */
function makeCountMinSketch(
  context: WriteContext,
  event: string,
  read: () => readonly [width: number, depth: number] | string,
): void {
  const { reply } = context;
  if (findKey(context, 1) !== 0) return reply.error("CMS: key already exists");
  const size = read();
  if (typeof size === "string") {
    reply.error(size);
  } else if (CountMinSketch.make(context, ...size)) {
    context.changed(1, KeyEvent.Module, event);
    reply.ok();
  } else {
    reply.error(`CMS: invalid init arguments: ${TOO_LARGE}`);
  }
}
