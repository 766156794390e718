import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { INT64_MIN, parseInteger } from "../arguments/integer.ts";
import { increment } from "./increment.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** DECRBY key decrement */
export const decrby: WriteCommand = {
  kind: "write",
  name: "decrby",
  summary: "Decrements an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "decrement", type: "integer" }],
  cost: basicCost,
  run: runDecrBy,
};

function runDecrBy(context: WriteContext): void {
  const { argv, reply } = context;
  const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (by === null) reply.error(NOT_AN_INTEGER);
  // The smallest integer has no positive counterpart.
  else if (by === INT64_MIN) reply.error("ERR decrement would overflow");
  else increment(context, -by);
}
