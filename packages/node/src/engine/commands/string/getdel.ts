import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findStringToRead, NOT_A_STRING, replyValue } from "./value.ts";
import { valueCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GETDEL key */
export const getdel: WriteCommand = {
  kind: "write",
  name: "getdel",
  summary: "Returns a string and deletes its key",
  complexity: "O(1)",
  since: "6.2.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY],
  cost: valueCost,
  run: runGetDel,
};

function runGetDel(context: WriteContext): void {
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  replyValue(context, ref);
  if (ref === 0) return;
  const { argv, keyspace, nowMs } = context;
  keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
  context.changed(1, KeyEvent.Generic, "del");
}
