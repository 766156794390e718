import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { openSetToRead } from "./open-set.ts";
import { drawCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SRANDMEMBER key [count] */
export const srandmember: ReadCommand = {
  kind: "read",
  name: "srandmember",
  summary: "Returns random members of a set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(1) without `count`; otherwise O(N) for N members returned",
  since: "1.0.0",
  group: "set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "set", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "count", type: "integer", since: "2.6.0", flags: ["optional"] }],
  history: [["2.6.0", "Added the `count` argument."]],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run: runSrandmember,
};

function runSrandmember(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 2) {
    replyRandomMembers(context);
    return;
  }
  const set = openSetToRead(context, 1);
  if (set === null) return;
  if (set.length === 0) reply.nullBulk();
  else {
    set.seek(randomRank(context, set.length));
    reply.bulkRange(set.buffer, set.start, set.end);
  }
}

/** As many as argument 2 says, each once; or so many as `-count` says, each as often as it is drawn. */
function replyRandomMembers(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 3) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const wanted = readRandomCount(context, 2);
  const set = wanted === null ? null : openSetToRead(context, 1);
  if (set === null) return;
  const count = Number(wanted);
  const { length } = set;
  reply.array(length === 0 ? 0 : count < 0 ? -count : Math.min(count, length));
  drawRanks(context, { count, length }, (rank) => {
    set.seek(rank);
    reply.bulkRange(set.buffer, set.start, set.end);
  });
}
