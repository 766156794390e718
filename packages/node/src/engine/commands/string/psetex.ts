import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import { readExpiry } from "./set-options.ts";
import { storeArgument } from "./value.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

const FORM: ExpiryForm = { unit: "milliseconds", origin: "now" };

/** PSETEX key milliseconds value */
export const psetex: WriteCommand = {
  kind: "write",
  name: "psetex",
  summary: "Sets a string that expires after a given number of milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, { name: "milliseconds", type: "integer" }, { name: "value", type: "string" }],
  cost: basicCost,
  run: runPSetEx,
};

function runPSetEx(context: WriteContext): void {
  const expireAtMs = readExpiry(context, { index: 2, form: FORM, commandName: "psetex" });
  if (expireAtMs === INVALID_EXPIRY) return;
  storeArgument(context, { key: 1, value: 3 }, expireAtMs);
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
  context.reply.ok();
}
