import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange, textRange } from "../arguments/argument-range.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { INT64_MAX, INT64_MIN, parseInteger } from "../arguments/integer.ts";
import { openHashToWrite } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HINCRBY key field increment */
export const hincrby: WriteCommand = {
  kind: "write",
  name: "hincrby",
  summary: "Increments a hash field by a given integer",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "increment", type: "integer" }],
  cost: seekCost,
  run: runHincrby,
};

const field = new ArgumentRange();

function runHincrby(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const by = parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (by === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  if (!openHashToWrite(context)) return;
  const { hashes } = keyspace;
  const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
    ? parseInteger(hashes.buffer, hashes.valueStart, hashes.valueEnd)
    : 0;
  if (old === null) {
    reply.error("ERR hash value is not an integer");
    return;
  }
  const sum = add(old, by);
  if (sum === null) {
    reply.error("ERR increment or decrement would overflow");
    return;
  }
  hashes.put(field.set(argv, 2), textRange(String(sum)), true);
  context.changed(1, KeyEvent.Hash, "hincrby");
  reply.integer(sum);
}

/** Exactly; null beyond 64 bits. */
function add(left: number | bigint, right: number | bigint): number | bigint | null {
  if (typeof left === "number" && typeof right === "number") return left + right;
  const sum = BigInt(left) + BigInt(right);
  return sum > INT64_MAX || sum < INT64_MIN ? null : sum;
}
