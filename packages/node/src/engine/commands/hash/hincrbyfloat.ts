import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange, textRange } from "../arguments/argument-range.ts";
import { NOT_A_FLOAT } from "../error-texts.ts";
import { addExtended, formatHuman, isInfinite } from "../string/extended-float.ts";
import { EXTENDED_ZERO, readExtended } from "../string/extended-float-text.ts";
import { openHashToWrite } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HINCRBYFLOAT key field increment */
export const hincrbyfloat: WriteCommand = {
  kind: "write",
  name: "hincrbyfloat",
  summary: "Increments a hash field by a given decimal number",
  complexity: "O(1)",
  since: "2.6.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "increment", type: "double" }],
  cost: costPerArgument(3 * SEEK_NS),
  run: runHincrbyfloat,
};

const field = new ArgumentRange();

function runHincrbyfloat(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const by = readExtended(argv.buffer, argv.starts[3], argv.ends[3]);
  if (by === null || isInfinite(by)) {
    reply.error(by === null ? NOT_A_FLOAT : "ERR value is NaN or Infinity");
    return;
  }
  if (!openHashToWrite(context)) return;
  const { hashes } = keyspace;
  const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
    ? readExtended(hashes.buffer, hashes.valueStart, hashes.valueEnd)
    : EXTENDED_ZERO;
  if (old === null) {
    reply.error("ERR hash value is not a float");
    return;
  }
  const sum = addExtended(old, by);
  if (sum === null || isInfinite(sum)) {
    reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const text = formatHuman(sum);
  hashes.put(field.set(argv, 2), textRange(text), true);
  context.changed(1, KeyEvent.Hash, "hincrbyfloat");
  reply.bulkText(text);
}
