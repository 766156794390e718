import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NOT_A_FLOAT } from "../error-texts.ts";
import type { ExtendedFloat } from "./extended-float.ts";
import { addExtended, formatHuman, isInfinite } from "./extended-float.ts";
import { EXTENDED_ZERO, readExtended } from "./extended-float-text.ts";
import { findString, NOT_A_STRING, storeText } from "./value.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** INCRBYFLOAT key increment */
export const incrbyfloat: WriteCommand = {
  kind: "write",
  name: "incrbyfloat",
  summary: "Increments a floating-point number by a given amount",
  complexity: "O(1)",
  since: "2.6.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "increment", type: "double" }],
  cost: costPerArgument(3 * SEEK_NS),
  run: runIncrByFloat,
};

function runIncrByFloat(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  let old: ExtendedFloat | null = EXTENDED_ZERO;
  if (ref !== 0) {
    const start = keyspace.valueStart(ref);
    old = readExtended(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  }
  const by = old === null ? null : readExtended(argv.buffer, argv.starts[2], argv.ends[2]);
  if (old === null || by === null) {
    reply.error(NOT_A_FLOAT);
    return;
  }
  const sum = addExtended(old, by);
  if (sum === null || isInfinite(sum)) {
    reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const text = formatHuman(sum);
  storeText(context, 1, ref, text);
  context.changed(1, KeyEvent.String, "incrbyfloat");
  reply.bulkText(text);
}
