import type { Argv } from "../../resp/argv.ts";
import { arg, KEY, optional, read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { drawRanks, randomRank, REPEATED_DRAWS_MAX } from "../random-ranks.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { openSetToRead } from "./found-set.ts";
import { drawCost } from "../costs.ts";

/** VRANDMEMBER key [count] */
export const vrandmember: ReadCommand = read("vrandmember", "vector-set", {
  summary: "Returns random elements of a vector set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(log(N)) for each element returned",
  since: "8.0.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, optional(arg("count", "integer"))],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { vectorSets } = keyspace;
    if (argv.count > 2) {
      replySeveral(context);
      return;
    }
    const found = openSetToRead(context);
    if (found === "absent") reply.nullBulk();
    if (found !== "open") return;
    vectorSets.seek(randomRank(context, vectorSets.count));
    reply.bulkRange(vectorSets.buffer, vectorSets.nameStart, vectorSets.nameEnd);
  },
});

/** Returns an error text for invalid arguments. */
function readCount(argv: Argv): number | string {
  if (argv.count > 3) return wrongArityText(vrandmember);
  const count = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (count === null) return "ERR COUNT value is not an integer";
  return count < -REPEATED_DRAWS_MAX ? "ERR value is out of range" : Number(count);
}

/** A positive count returns distinct elements. A negative one returns `-count` elements, with repetitions. */
function replySeveral(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { vectorSets } = keyspace;
  const count = readCount(argv);
  if (typeof count === "string") {
    reply.error(count);
    return;
  }
  const found = count === 0 ? "absent" : openSetToRead(context);
  if (found === "absent") reply.array(0);
  if (found !== "open") return;
  const length = vectorSets.count;
  reply.array(count < 0 ? -count : Math.min(count, length));
  drawRanks(context, { count, length }, (rank) => {
    vectorSets.seek(rank);
    reply.bulkRange(vectorSets.buffer, vectorSets.nameStart, vectorSets.nameEnd);
  });
}
