import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { increment } from "./increment.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** INCRBY key increment */
export const incrby: WriteCommand = {
  kind: "write",
  name: "incrby",
  summary: "Increments an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "increment", type: "integer" }],
  cost: basicCost,
  run: runIncrBy,
};

function runIncrBy(context: WriteContext): void {
  const { argv } = context;
  const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (by === null) context.reply.error(NOT_AN_INTEGER);
  else increment(context, by);
}
