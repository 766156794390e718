import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findStringToRead, NOT_A_STRING, replyValue, storeArgument } from "./value.ts";
import { valueCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GETSET key value */
export const getset: WriteCommand = {
  kind: "write",
  name: "getset",
  summary: "Sets a string and returns its previous value",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "value", type: "string" }],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`SET` with the `!GET` argument",
  cost: valueCost,
  run: runGetSet,
};

function runGetSet(context: WriteContext): void {
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  replyValue(context, ref);
  storeArgument(context, { key: 1, value: 2 }, 0);
  context.changed(1, KeyEvent.String, "set");
}
