import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { storeArgument } from "./value.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SETNX key value */
export const setnx: WriteCommand = {
  kind: "write",
  name: "setnx",
  summary: "Sets a string unless the key exists",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "OW", "insert")],
  arguments: [KEY, { name: "value", type: "string" }],
  cost: basicCost,
  run: runSetNx,
};

function runSetNx(context: WriteContext): void {
  if (findKey(context, 1) !== 0) {
    context.reply.integer(0);
    return;
  }
  storeArgument(context, { key: 1, value: 2 }, 0);
  context.changed(1, KeyEvent.String, "set");
  context.reply.integer(1);
}
