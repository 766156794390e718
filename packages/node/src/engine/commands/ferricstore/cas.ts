import { write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findString, NOT_A_STRING, storeArgument } from "../string/value.ts";
import { isArgument, positiveArgument } from "./own-key.ts";

const KEEP_EXPIRY = -1;

export const cas: WriteCommand = write("cas", "ferrite", {
  summary:
    "Sets a string if it has the expected value. Returns 1 if set, 0 if not, or nil if the key " +
    "does not exist",
  complexity: "O(N) in its bytes",
  since: "1.0.0",
  flags: ["denyoom", "fast"],
  categories: ["string"],
  syntax: "key expected new [EX seconds:integer]",
  cost: basicCost,
  run(context) {
    const { argv, reply, nowMs } = context;
    let expireAtMs = KEEP_EXPIRY;
    if (argv.count !== 4) {
      if (argv.count !== 6 || !argv.isWord(4, "EX")) return reply.error(SYNTAX_ERROR);
      const seconds = positiveArgument(context, 5);
      if (seconds === null || seconds > Number.MAX_SAFE_INTEGER / 1000 - nowMs) {
        return reply.error(NOT_AN_INTEGER);
      }
      expireAtMs = nowMs + seconds * 1000;
    }
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref === 0) return reply.nullBulk();
    if (!isArgument(context, ref, 2)) return reply.integer(0);
    storeArgument(context, { key: 1, value: 3 }, expireAtMs);
    context.changed(1, KeyEvent.String, "set");
    if (expireAtMs !== KEEP_EXPIRY) context.happened(1, KeyEvent.Generic, "expire");
    reply.integer(1);
  },
});
