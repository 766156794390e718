import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { intersect } from "./set-operations.ts";
import { combinationCost } from "../combination-costs.ts";
import { countedKeys } from "../key-specs.ts";

/** SINTERCARD numkeys key [key ...] [LIMIT limit] */
export const sintercard: ReadCommand = {
  kind: "read",
  name: "sintercard",
  summary: "Returns the size of the intersection of sets, up to a limit",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "7.0.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "set", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "limit", type: "integer", token: "LIMIT", flags: ["optional"] },
  ],
  cost: combinationCost("intersection", "count"),
  run: runSintercard,
};

function runSintercard(context: KeyContext): void {
  const { argv, reply } = context;
  const keys = parseInteger(argv.buffer, argv.starts[1], argv.ends[1]);
  if (keys === null || keys < 1) {
    reply.error("ERR numkeys should be greater than 0");
    return;
  }
  if (keys > argv.count - 2) {
    reply.error("ERR Number of keys can't be greater than number of args");
    return;
  }
  const behind = 2 + Number(keys);
  const limit = readLimit(context, behind);
  if (typeof limit === "string") {
    reply.error(limit);
    return;
  }
  let count = 0;
  const isDone = intersect(context, 2, behind, () => {
    count++;
    return count < limit;
  });
  if (isDone) reply.integer(count);
}

/** LIMIT, of which the last one counts and 0 is none; or an error text. */
function readLimit({ argv }: KeyContext, first: number): number | string {
  let limit = Infinity;
  for (let index = first; index < argv.count; index += 2) {
    const value = index + 1;
    if (!argv.isWord(index, "LIMIT") || value === argv.count) return SYNTAX_ERROR;
    const wanted = parseInteger(argv.buffer, argv.starts[value], argv.ends[value]);
    if (wanted === null || wanted < 0) return "ERR LIMIT can't be negative";
    limit = Number(wanted) || Infinity;
  }
  return limit;
}
