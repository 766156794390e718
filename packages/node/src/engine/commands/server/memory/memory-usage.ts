import { BASE_LEVEL } from "../../../feature-level.ts";
import type { Argv } from "../../../resp/argv.ts";
import type { KeyContext, ReadCommand } from "../../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import { keyBytes } from "../../key-bytes.ts";
import { measuringCost } from "../../generic/costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/**
 * MEMORY USAGE key [SAMPLES count]: bytes of the entry with its share of the index. The count is checked and has no
 * effect: what an entry takes is known exactly, nothing is estimated from samples.
 */
export const memoryUsage: ReadCommand = {
  kind: "read",
  name: "memory|usage",
  summary: "Returns the memory usage of a key in bytes",
  differs:
    "returns the exact size in Ferrite's memory layout; `SAMPLES` has no effect. Scripts get a " +
    "size that is identical on all nodes",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY, { name: "count", type: "integer", token: "SAMPLES", flags: ["optional"] }],
  cost: measuringCost(2),
  run: runUsage,
};

function runUsage(context: KeyContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const problem = checkOptions(argv);
  if (problem !== null) {
    reply.error(problem);
    return;
  }
  // Looking at a key from outside is neither a use of it nor a hit.
  const ref = keyspace.find(argv.buffer, argv.starts[2], argv.ends[2], nowMs);
  if (ref === 0) reply.nullBulk();
  else reply.integer(keyBytes(context, ref));
}

/** An error text, or null. */
function checkOptions(argv: Argv): string | null {
  for (let index = 3; index < argv.count; index += 2) {
    if (!argv.isWord(index, "SAMPLES") || index + 1 === argv.count) return SYNTAX_ERROR;
    const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (count === null) return NOT_AN_INTEGER;
    if (count < 0) return SYNTAX_ERROR;
  }
  return null;
}
