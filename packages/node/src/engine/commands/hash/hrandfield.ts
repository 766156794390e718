import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { INT64_MAX } from "../arguments/integer.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { openHashToRead } from "./open-hash.ts";
import { drawCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** So many fields with their values may be asked for: half of what 63 bits count. */
const PAIRS_MAX = INT64_MAX / 2n;

/** HRANDFIELD key [count [WITHVALUES]] */
export const hrandfield: ReadCommand = {
  kind: "read",
  name: "hrandfield",
  summary: "Returns random fields of a hash",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(N) where N is the number of fields returned",
  since: "6.2.0",
  group: "hash",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "hash", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "options",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer" },
        { name: "withvalues", type: "pure-token", token: "WITHVALUES", flags: ["optional"] },
      ],
    },
  ],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run: runHrandfield,
};

function runHrandfield(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { hashes } = keyspace;
  if (argv.count === 2) {
    if (!openHashToRead(context)) return;
    if (hashes.length === 0) reply.nullBulk();
    else {
      hashes.seek(randomRank(context, hashes.length));
      reply.bulkRange(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    }
    return;
  }
  const withValues = argv.count > 3;
  const count = readRandomCount(context, 2);
  if (count === null) return;
  if (argv.count > 4 || (withValues && !argv.isWord(3, "WITHVALUES"))) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  if (withValues && (count > PAIRS_MAX || count < -PAIRS_MAX)) {
    reply.error("ERR value is out of range");
    return;
  }
  if (openHashToRead(context)) replyRandomFields(context, Number(count), withValues);
}

/** `count` fields, each once; or so many as `-count` says, each as often as it is drawn. */
function replyRandomFields(context: KeyContext, count: number, withValues: boolean): void {
  const { keyspace, reply } = context;
  const { hashes } = keyspace;
  const { length } = hashes;
  const answered = length === 0 ? 0 : count < 0 ? -count : Math.min(count, length);
  const isFlat = withValues && reply.protocol === 2;
  reply.array(isFlat ? answered * 2 : answered);
  drawRanks(context, { count, length }, (rank) => {
    hashes.seek(rank);
    if (withValues && !isFlat) reply.array(2);
    reply.bulkRange(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    if (withValues) reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  });
}
