import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NOT_AN_INTEGER, STRING_TOO_LONG } from "../error-texts.ts";
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import { findString, NOT_A_STRING, resizeValue, STRING_BYTES_MAX } from "./value.ts";
import { growthCost } from "./costs.ts";
import { integerAt } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SETRANGE key offset value */
export const setrange: WriteCommand = {
  kind: "write",
  name: "setrange",
  summary: "Overwrites a part of a string",
  differs:
    "accepts strings up to 512 MiB regardless of `proto-max-bulk-len`, so that a write has the " +
    "same result on every node",
  complexity: "O(M) where M is the number of bytes given",
  since: "2.2.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY, { name: "offset", type: "integer" }, { name: "value", type: "string" }],
  grows: { lengthOf: (argv) => parseSmallInteger(argv.buffer, argv.starts[2], argv.ends[2]) },
  cost: growthCost((argv) => integerAt(argv, 2)),
  run: runSetRange,
};

function runSetRange(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const parsed = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (parsed === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  if (parsed < 0) {
    reply.error("ERR offset is out of range");
    return;
  }
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  const oldLength = ref === 0 ? 0 : keyspace.valueLength(ref);
  const added = argv.length(3);
  if (added === 0) {
    reply.integer(oldLength);
    return;
  }
  const offset = Number(parsed);
  if (offset + added > STRING_BYTES_MAX) {
    reply.error(STRING_TOO_LONG);
    return;
  }
  const length = Math.max(oldLength, offset + added);
  const entry = resizeValue(context, 1, ref, length);
  const at = keyspace.valueStart(entry) + offset;
  keyspace.valueBuffer(entry).set(argv.bytes(3), at);
  context.changed(1, KeyEvent.String, "setrange");
  reply.integer(length);
}
