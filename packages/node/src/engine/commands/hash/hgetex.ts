import { ArgumentRange } from "../arguments/argument-range.ts";
import { arg, block, KEY, keyAt, multiple, oneOf, optional, word, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { readFieldOptions, type FieldSyntax } from "./field-options.ts";
import { openHashToWrite, replyValueOf } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";

/** HGETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] FIELDS numfields field [field ...] */
export const hgetex: WriteCommand = write("hgetex", "hash", {
  summary: "Returns fields of a hash and optionally sets their expiration time",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  arity: -5,
  flags: ["write", "fast"],
  keySpecs: [{ notes: "An option can change the expiry", ...keyAt(1, "RW", "access", "update") }],
  arguments: [
    KEY,
    optional(
      oneOf(
        "expiration",
        arg("seconds", "integer", "EX"),
        arg("milliseconds", "integer", "PX"),
        arg("unix-time-seconds", "unix-time", "EXAT"),
        arg("unix-time-milliseconds", "unix-time", "PXAT"),
        word("PERSIST"),
      ),
    ),
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context)) return;
    const { argv, keyspace, nowMs, reply } = context;
    const { hashes } = keyspace;
    const options = readFieldOptions(argv, nowMs, SYNTAX);
    if (typeof options === "string") return reply.error(options);
    const { first, count, deadlineMs, hasWord } = options;
    let changed = 0;
    let removed = 0;
    reply.array(count);
    for (let index = first; index < first + count; index++) {
      replyValueOf(context, index);
      const { buffer, start, end } = field.set(argv, index);
      if ((deadlineMs === null && !hasWord) || !hashes.find(buffer, start, end)) continue;
      if (deadlineMs !== null && deadlineMs <= nowMs) {
        hashes.delete(buffer, start, end);
        removed++;
      } else if (deadlineMs !== null || hashes.deadlineMs !== 0) {
        hashes.setDeadline(field, deadlineMs ?? 0);
        changed++;
      }
    }
    if (changed > 0) context.changed(1, KeyEvent.Hash, hasWord ? "hpersist" : "hexpire");
    if (removed > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
  },
});

const SYNTAX: FieldSyntax = {
  commandName: "hgetex",
  step: 1,
  word: "PERSIST",
  hasConditions: false,
};
const field = new ArgumentRange();
