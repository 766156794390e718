import { LATER_HASH_COMMANDS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { readFieldOptions, type FieldOptions, type FieldSyntax } from "./field-options.ts";
import { openHashToWrite } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HSETEX key [FNX | FXX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] FIELDS numfields field value [field value ...] */
export const hsetex: WriteCommand = {
  kind: "write",
  name: "hsetex",
  summary: "Sets fields of a hash and optionally their expiration time",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  group: "hash",
  arity: -6,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "fnx", type: "pure-token", token: "FNX" },
        { name: "fxx", type: "pure-token", token: "FXX" },
      ],
    },
    {
      name: "expiration",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "seconds", type: "integer", token: "EX" },
        { name: "milliseconds", type: "integer", token: "PX" },
        { name: "unix-time-seconds", type: "unix-time", token: "EXAT" },
        { name: "unix-time-milliseconds", type: "unix-time", token: "PXAT" },
        { name: "keepttl", type: "pure-token", token: "KEEPTTL" },
      ],
    },
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        {
          name: "data",
          type: "block",
          flags: ["multiple"],
          arguments: [
            { name: "field", type: "string" },
            { name: "value", type: "string" },
          ],
        },
      ],
    },
  ],
  needsLevel: LATER_HASH_COMMANDS_LEVEL,
  cost: costPerArgument(SEEK_NS),
  run: runHsetex,
};

const SYNTAX: FieldSyntax = {
  commandName: "hsetex",
  step: 2,
  word: "KEEPTTL",
  hasConditions: true,
};
const field = new ArgumentRange();
const value = new ArgumentRange();

/** Sets all of the fields, or none when the condition does not hold for one of them. */
function runHsetex(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = readFieldOptions(argv, nowMs, SYNTAX);
  if (typeof options === "string") return reply.error(options);
  if (!openHashToWrite(context)) return;
  if (!isAllowed(context, options)) return reply.integer(0);
  const { hashes } = keyspace;
  const { first, count, deadlineMs, hasWord } = options;
  const end = first + 2 * count;
  for (let index = first; index < end; index += 2) {
    hashes.put(field.set(argv, index), value.set(argv, index + 1), hasWord);
    if (deadlineMs !== null && deadlineMs > nowMs) hashes.setDeadline(field, deadlineMs);
  }
  context.changed(1, KeyEvent.Hash, "hset");
  if (deadlineMs !== null && deadlineMs <= nowMs) {
    for (let index = first; index < end; index += 2) {
      hashes.delete(argv.buffer, argv.starts[index], argv.ends[index]);
    }
    tellRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
  } else if (deadlineMs !== null) context.changed(1, KeyEvent.Hash, "hexpire");
  reply.integer(1);
}

function isAllowed({ argv, keyspace }: WriteContext, options: FieldOptions): boolean {
  const { first, count, condition } = options;
  if (condition === null) return true;
  for (let index = first; index < first + 2 * count; index += 2) {
    const isThere = keyspace.hashes.find(argv.buffer, argv.starts[index], argv.ends[index]);
    if (isThere !== (condition === "FXX")) return false;
  }
  return true;
}
