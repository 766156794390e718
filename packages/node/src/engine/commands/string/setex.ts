import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import { readExpiry } from "./set-options.ts";
import { storeArgument } from "./value.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

const FORM: ExpiryForm = { unit: "seconds", origin: "now" };

/** SETEX key seconds value */
export const setex: WriteCommand = {
  kind: "write",
  name: "setex",
  summary: "Sets a string that expires after a given number of seconds",
  complexity: "O(1)",
  since: "2.0.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, { name: "seconds", type: "integer" }, { name: "value", type: "string" }],
  cost: basicCost,
  run: runSetEx,
};

function runSetEx(context: WriteContext): void {
  const expireAtMs = readExpiry(context, { index: 2, form: FORM, commandName: "setex" });
  if (expireAtMs === INVALID_EXPIRY) return;
  storeArgument(context, { key: 1, value: 3 }, expireAtMs);
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
  context.reply.ok();
}
