import { LEVEL_0_4 } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { arg, block, KEY, keyAt, multiple, oneOf, optional, word, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { readFieldOptions, type FieldOptions, type FieldSyntax } from "./field-options.ts";
import { openHashToWrite } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";

/** HSETEX key [NX | XX] [FNX | FXX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] FIELDS numfields field value [field value ...] */
export const hsetex: WriteCommand = write("hsetex", "hash", {
  summary: "Sets fields of a hash and optionally their expiration time",
  differs: "also accepts `NX` and `XX` from Valkey, which test whether the key exists",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  arity: -6,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    optional(oneOf("condition", word("FNX"), word("FXX"))),
    optional(
      oneOf(
        "expiration",
        arg("seconds", "integer", "EX"),
        arg("milliseconds", "integer", "PX"),
        arg("unix-time-seconds", "unix-time", "EXAT"),
        arg("unix-time-milliseconds", "unix-time", "PXAT"),
        word("KEEPTTL"),
      ),
    ),
    {
      ...block(
        "fields",
        arg("numfields", "integer"),
        multiple(block("data", arg("field", "string"), arg("value", "string"))),
      ),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(SEEK_NS),
  /** Sets all of the fields, or none when the condition does not hold for one of them. */
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const options = readFieldOptions(argv, nowMs, {
      ...SYNTAX,
      hasKeyConditions: context.featureLevel >= LEVEL_0_4,
    });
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
      reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
    } else if (deadlineMs !== null) context.changed(1, KeyEvent.Hash, "hexpire");
    reply.integer(1);
  },
});

const SYNTAX: FieldSyntax = {
  commandName: "hsetex",
  step: 2,
  word: "KEEPTTL",
  hasConditions: true,
};
const field = new ArgumentRange();
const value = new ArgumentRange();

function isAllowed({ argv, keyspace }: WriteContext, options: FieldOptions): boolean {
  const { first, count, condition, keyCondition } = options;
  if (keyCondition !== null && keyspace.hashes.isMissing === (keyCondition === "XX")) return false;
  if (condition === null) return true;
  for (let index = first; index < first + 2 * count; index += 2) {
    const isThere = keyspace.hashes.find(argv.buffer, argv.starts[index], argv.ends[index]);
    if (isThere !== (condition === "FXX")) return false;
  }
  return true;
}
