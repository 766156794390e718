import { LATER_HASH_COMMANDS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { readFieldOptions, type FieldSyntax } from "./field-options.ts";
import { openHashToWrite, replyValueOf } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HGETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] FIELDS numfields field [field ...] */
export const hgetex: WriteCommand = {
  kind: "write",
  name: "hgetex",
  summary: "Returns fields of a hash and optionally sets their expiration time",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  group: "hash",
  arity: -5,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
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
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  needsLevel: LATER_HASH_COMMANDS_LEVEL,
  cost: costPerArgument(3 * SEEK_NS),
  run: runHgetex,
};

const SYNTAX: FieldSyntax = {
  commandName: "hgetex",
  step: 1,
  word: "PERSIST",
  hasConditions: false,
};
const field = new ArgumentRange();

function runHgetex(context: WriteContext): void {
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
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
}
