import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { findStringToRead, NOT_A_STRING, replyValue } from "./value.ts";
import { valueCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] */
export const getex: WriteCommand = {
  kind: "write",
  name: "getex",
  summary: "Returns a string and optionally changes its expiration time",
  complexity: "O(1)",
  since: "6.2.0",
  group: "string",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [
    {
      notes: "Changes the expiry, so it counts as an update",
      ...keyAt(1, "RW", "access", "update"),
    },
  ],
  arguments: [
    KEY,
    {
      name: "expiration",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "seconds", type: "integer", token: "EX" },
        { name: "milliseconds", type: "integer", token: "PX" },
        { name: "unix-time-seconds", type: "unix-time", token: "EXAT" },
        { name: "unix-time-milliseconds", type: "unix-time", token: "PXAT" },
        { name: "persist", type: "pure-token", token: "PERSIST" },
      ],
    },
  ],
  cost: valueCost,
  run: runGetEx,
};

function runGetEx(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = parseSetOptions(argv, 2, "getex");
  if (options === null) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  let expireAtMs = 0;
  if (options.expiryForm !== null) {
    const { expiryIndex: index, expiryForm: form } = options;
    expireAtMs = readExpiry(context, { index, form, commandName: "getex" });
    if (expireAtMs === INVALID_EXPIRY) return;
  }
  replyValue(context, ref);
  if (options.persist) {
    if (keyspace.expireAtMs(ref) === 0) return;
    keyspace.setExpireAt(ref, 0);
    context.changed(1, KeyEvent.Generic, "persist");
  } else if (expireAtMs > nowMs) {
    keyspace.setExpireAt(ref, expireAtMs);
    context.changed(1, KeyEvent.Generic, "expire");
  } else if (options.expiryForm !== null) {
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
  }
}
