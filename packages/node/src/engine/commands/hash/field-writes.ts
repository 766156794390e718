/** The commands that set, increment and delete fields of a hash. */
import { ArgumentRange, integerRange, textRange } from "../arguments/argument-range.ts";
import { INT64_MAX, INT64_MIN, parseInteger } from "../arguments/integer.ts";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { NOT_A_FLOAT, NOT_AN_INTEGER, refused } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { EXTENDED_ZERO, readExtended } from "../string/extended-float-text.ts";
import { addExtended, formatHuman, isInfinite } from "../string/extended-float.ts";
import { noteElement } from "../element-expiry/element-kind.ts";
import { elementsSyntax, readNamed } from "../element-expiry/named-elements.ts";
import { HASH_FIELDS, notePairs, openHashToWrite, replyValueOf } from "./open-hash.ts";

const FIELD_WRITE = {
  group: "hash",
  since: "2.0.0",
  flags: ["denyoom", "fast"],
  cost: seekCost,
} satisfies SharedFacts;

export const hset: WriteCommand = write("hset", FIELD_WRITE, {
  summary: "Sets fields of a hash and returns how many are new",
  complexity: "O(1) for each field",
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key <data: field value>...",
  history: [["4.0.0", "Accepts multiple fields with their values."]],
  run(context) {
    const added = setFields(context, "hset");
    if (added !== null) context.reply.integer(added);
  },
});

export const hmset: WriteCommand = write("hmset", FIELD_WRITE, {
  summary: "Sets several fields of a hash and returns OK",
  complexity: "O(N) where N is the number of fields given",
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key <data: field value>...",
  deprecatedSince: "4.0.0",
  replacedBy: "`HSET` with multiple field-value pairs",
  run(context) {
    if (setFields(context, "hmset") !== null) context.reply.ok();
  },
});

export const hsetnx: WriteCommand = write("hsetnx", FIELD_WRITE, {
  summary: "Sets a field of a hash unless it exists",
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key field value",
  run(context) {
    if (!openHashToWrite(context)) return;
    const { argv, keyspace, reply } = context;
    const { hashes } = keyspace;
    if (hashes.find(argv.buffer, argv.starts[2], argv.ends[2])) return reply.integer(0);
    hashes.put(field.set(argv, 2), value.set(argv, 3));
    noteElement(context, 2);
    context.changed(1, KeyEvent.Hash, "hset");
    reply.integer(1);
  },
});

const field = new ArgumentRange();
const value = new ArgumentRange();

export const hdel: WriteCommand = write("hdel", "hash", {
  summary: "Removes fields from a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key field...",
  history: [["2.4.0", "Accepts multiple fields."]],
  cost: seekCost,
  run(context) {
    if (!openHashToWrite(context)) return;
    const { argv, keyspace, reply } = context;
    let removed = 0;
    for (let index = 2; index < argv.count; index++) {
      if (!keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) continue;
      noteElement(context, index);
      removed++;
    }
    if (removed > 0)
      reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
    reply.integer(removed);
  },
});

export const hgetdel: WriteCommand = write("hgetdel", "hash", {
  summary: "Returns and deletes fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: `key ${elementsSyntax(HASH_FIELDS)}`,
  cost: costPerArgument(2 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context)) return;
    const { argv, keyspace, reply } = context;
    const first = readNamed(context, HASH_FIELDS)?.start;
    if (first === undefined) return;
    reply.array(argv.count - first);
    let removed = 0;
    for (let index = first; index < argv.count; index++) {
      replyValueOf(context, index);
      if (!keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) continue;
      noteElement(context, index);
      removed++;
    }
    if (removed > 0)
      reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
  },
});

export const hincrby: WriteCommand = write("hincrby", FIELD_WRITE, {
  summary: "Increments a hash field by a given integer",
  syntax: "key field increment:integer",
  run(context) {
    const { argv, keyspace, reply } = context;
    const by = parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
    if (by === null) return reply.error(NOT_AN_INTEGER);
    if (!openHashToWrite(context)) return;
    const { hashes } = keyspace;
    const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
      ? parseInteger(hashes.buffer, hashes.valueStart, hashes.valueEnd)
      : 0;
    if (old === null) return reply.error("ERR hash value is not an integer");
    const sum = add(old, by);
    if (sum === null) return reply.error("ERR increment or decrement would overflow");
    hashes.put(field.set(argv, 2), integerRange(sum), true);
    noteElement(context, 2);
    context.changed(1, KeyEvent.Hash, "hincrby");
    reply.integer(sum);
  },
});

/** Returns the exact sum, or null if it overflows 64 bits. */
function add(left: number | bigint, right: number | bigint): number | bigint | null {
  if (typeof left === "number" && typeof right === "number") return left + right;
  const sum = BigInt(left) + BigInt(right);
  return sum > INT64_MAX || sum < INT64_MIN ? null : sum;
}

export const hincrbyfloat: WriteCommand = write("hincrbyfloat", "hash", {
  summary: "Increments a hash field by a given decimal number",
  since: "2.6.0",
  flags: ["denyoom", "fast"],
  syntax: "key field increment:double",
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const by = readExtended(argv.buffer, argv.starts[3], argv.ends[3]);
    if (by === null || isInfinite(by))
      return reply.error(by === null ? NOT_A_FLOAT : "ERR value is NaN or Infinity");
    if (!openHashToWrite(context)) return;
    const { hashes } = keyspace;
    const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
      ? readExtended(hashes.buffer, hashes.valueStart, hashes.valueEnd)
      : EXTENDED_ZERO;
    if (old === null) return reply.error("ERR hash value is not a float");
    const sum = addExtended(old, by);
    if (sum === null || isInfinite(sum))
      return reply.error("ERR increment would produce NaN or Infinity");
    const text = formatHuman(sum);
    hashes.put(field.set(argv, 2), textRange(text), true);
    noteElement(context, 2);
    context.changed(1, KeyEvent.Hash, "hincrbyfloat");
    reply.bulkText(text);
  },
});

/** Sets the field-value pairs from argument 2 on. Returns the number of new fields, or null after an error reply. */
function setFields(context: WriteContext, commandName: string): number | null {
  const { argv, keyspace, reply } = context;
  if (argv.count % 2 === 1)
    return refused(reply, `ERR wrong number of arguments for '${commandName}' command`);
  if (!openHashToWrite(context)) return null;
  let added = keyspace.hashes.isMissing ? keyspace.hashes.putFirst(argv, 2, argv.count) : 0;
  for (let index = 2 + 2 * added; index < argv.count; index += 2) {
    if (keyspace.hashes.put(field.set(argv, index), value.set(argv, index + 1))) added++;
  }
  notePairs(context, 2, argv.count);
  context.changed(1, KeyEvent.Hash, "hset");
  return added;
}
