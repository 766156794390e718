import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { STRING_TOO_LONG } from "../error-texts.ts";
import { findString, NOT_A_STRING, resizeValue, storeArgument, STRING_BYTES_MAX } from "./value.ts";
import { appendCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** APPEND key value */
export const append: WriteCommand = {
  kind: "write",
  name: "append",
  summary: "Appends bytes to a string",
  differs:
    "accepts strings up to 512 MiB regardless of `proto-max-bulk-len`, so that a write has the " +
    "same result on every node",
  complexity: "O(1) amortized",
  since: "2.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "value", type: "string" }],
  cost: appendCost,
  run: runAppend,
};

function runAppend(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  const added = argv.length(2);
  if (ref === 0) {
    storeArgument(context, { key: 1, value: 2 }, 0);
    context.changed(1, KeyEvent.String, "append");
    reply.integer(added);
    return;
  }
  const oldLength = keyspace.valueLength(ref);
  const length = oldLength + added;
  if (length > STRING_BYTES_MAX) {
    reply.error(STRING_TOO_LONG);
    return;
  }
  if (added > 0) {
    const entry = resizeValue(context, 1, ref, length);
    keyspace.valueBuffer(entry).set(argv.bytes(2), keyspace.valueStart(entry) + oldLength);
  }
  context.changed(1, KeyEvent.String, "append");
  reply.integer(length);
}
