import type { Argv } from "../../resp/argv.ts";
import { keyAt, write } from "../builders.ts";
import type { KeyFlag, WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { parseSetOptions, readExpiry, type SetOptions } from "./set-options.ts";
import { findStringToRead, NOT_A_STRING, replyValue, storeArgument, findString } from "./value.ts";
import { conditionCost, meets, COMPARISON_ARGUMENTS } from "./comparison.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";

const NO_EXPIRY = 0;
const KEEP_EXPIRY = -1;
const KEY_AND_VALUE = { key: 1, value: 2 } as const;

export const set: WriteCommand = write("set", "string", {
  summary: "Sets the string value of a key, with optional conditions and expiration",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: [
    {
      notes: "With GET it reads the key too",
      ...keyAt(1, "RW", "access", "update", "variable_flags"),
    },
  ],
  syntax:
    "key value [condition: NX | XX | " +
    `${COMPARISON_ARGUMENTS.map((each) => `${each}@8.4.0`).join(" | ")}]@2.6.12 [GET]@6.2.0 ` +
    "[expiration: EX seconds:integer@2.6.12 | PX milliseconds:integer@2.6.12 | " +
    "EXAT unix-time-seconds:unix-time@6.2.0 | PXAT unix-time-milliseconds:unix-time@6.2.0 | " +
    "KEEPTTL@6.0.0]",
  history: [
    ["2.6.12", "Added the `EX`, `PX`, `NX` and `XX` options."],
    ["6.0.0", "Added the `KEEPTTL` option."],
    ["6.2.0", "Added the `GET`, `EXAT` and `PXAT` options."],
    ["7.0.0", "Allowed `NX` and `GET` together."],
    ["8.4.0", "Added the `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE` options."],
  ],
  keyFlagsOf: keyFlags,
  cost: conditionCost,
  run(context) {
    if (context.argv.count === 3) {
      storeArgument(context, KEY_AND_VALUE, NO_EXPIRY);
      context.changed(1, KeyEvent.String, "set");
      context.reply.ok();
      return;
    }
    const options = parseSetOptions(context.argv, 3, "set", hasRedis8Options(context.featureLevel));
    if (options === null) context.reply.error(SYNTAX_ERROR);
    else runWithOptions(context, options);
  },
});

function runWithOptions(context: WriteContext, options: SetOptions): void {
  const { reply } = context;
  const expireAtMs = expiryOf(context, options, "set");
  if (expireAtMs === null) return;
  const { condition, comparedIndex, get } = options;
  const ref = get ? findStringToRead(context, 1) : comparedIndex > 0 ? findString(context, 1) : 0;
  if (ref === NOT_A_STRING) return;
  const isMet =
    condition === "NX" || condition === "XX"
      ? (findKey(context, 1) !== 0) === (condition === "XX")
      : condition === null || meets(context, ref, condition, comparedIndex);
  if (isMet === null) return;
  // GET replies with the old value whether or not the condition is met.
  if (get) replyValue(context, ref);
  else if (!isMet) reply.nullBulk();
  if (!isMet) return;
  storeArgument(context, KEY_AND_VALUE, expireAtMs);
  context.changed(1, KeyEvent.String, "set");
  if (options.expiryForm !== null) context.happened(1, KeyEvent.Generic, "expire");
  if (!options.get) reply.ok();
}

/** The expiry to store the value with; null after an error reply. */
export function expiryOf(
  context: WriteContext,
  options: SetOptions,
  commandName: string,
): number | null {
  const { expiryIndex: index, expiryForm: form, keepTtl } = options;
  if (form === null) return keepTtl ? KEEP_EXPIRY : NO_EXPIRY;
  const expireAtMs = readExpiry(context, { index, form, commandName });
  return expireAtMs === INVALID_EXPIRY ? null : expireAtMs;
}

function keyFlags(argv: Argv): readonly KeyFlag[] {
  for (let index = 3; index < argv.count; index++) {
    if (argv.isWord(index, "GET")) return ["RW", "access", "update"];
  }
  return ["OW", "update"];
}
