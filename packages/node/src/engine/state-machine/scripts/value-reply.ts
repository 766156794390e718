/**
 * Converts a Lua value to a reply as Redis does. Numbers are truncated, lists end at their first nil, and tables with special fields
 * represent the RESP types that Lua lacks ({ok = ...}, {err = ...}, {double = ...}, {map = ...}).
 */
import { asCString } from "../../commands/registry/refusal.ts";
import { LuaTable, type LuaValue } from "../../lua/index.ts";
import { writeByteString } from "../../resp/byte-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import { entriesOf } from "./table-entries.ts";

/** The nesting limit of tables. Redis returns the same error at a depth of some thousands, or crashes. */
export const DEPTH_MAX = 500;
const TOO_DEEP = "ERR reached lua stack limit";
const SHORT_BYTES_MAX = 1024;
const short = Buffer.allocUnsafeSlow(SHORT_BYTES_MAX);
const INT64_MIN = -(2n ** 63n);

/** `protocol` is the version selected by `redis.setresp`, which determines how booleans are converted. */
export function replyWithValue(reply: Reply, value: LuaValue, protocol: 2 | 3, depth = 0): void {
  if (typeof value === "string") answerText(reply, value);
  else if (typeof value === "number") answerNumber(reply, value);
  else if (typeof value === "boolean") answerBoolean(reply, value, protocol);
  else if (!(value instanceof LuaTable)) reply.nullBulk();
  else if (depth === DEPTH_MAX) reply.error(TOO_DEEP);
  else if (!answerSpecial(reply, value, protocol, depth)) {
    const length = listLength(value);
    reply.array(length);
    for (let at = 1; at <= length; at++) replyWithValue(reply, value.get(at), protocol, depth + 1);
  }
}

/** Short strings, the common case, reuse one buffer. */
function answerText(reply: Reply, text: string): void {
  if (text.length > SHORT_BYTES_MAX) return reply.bulk(Buffer.from(text, "latin1"));
  writeByteString(text, short, 0);
  reply.bulkRange(short, 0, text.length);
}

function answerNumber(reply: Reply, value: number): void {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) reply.integer(whole);
  // A value outside the int64 range becomes INT64_MIN, as the conversion does on x86-64.
  else reply.integer(Math.abs(whole) < 2 ** 63 ? BigInt(whole) : INT64_MIN);
}

function answerBoolean(reply: Reply, value: boolean, protocol: 2 | 3): void {
  if (protocol === 3) reply.boolean(value);
  else if (value) reply.integer(1);
  else reply.nullBulk();
}

/** False when the table is a list. */
function answerSpecial(reply: Reply, table: LuaTable, protocol: 2 | 3, depth: number): boolean {
  if (table.hashSize === 0) return false;
  const error = table.get("err");
  if (typeof error === "string") {
    reply.error(asCString(error));
    return true;
  }
  const status = table.get("ok");
  if (typeof status === "string") {
    reply.simple(asCString(status));
    return true;
  }
  const double = table.get("double");
  if (typeof double === "number") {
    reply.double(double);
    return true;
  }
  const bigNumber = table.get("big_number");
  if (typeof bigNumber === "string") {
    reply.bigNumber(bigNumber.replace(/[\r\n]/g, " "));
    return true;
  }
  return (
    answerVerbatim(reply, table.get("verbatim_string")) ||
    answerEntries(reply, table, protocol, depth)
  );
}

function answerVerbatim(reply: Reply, verbatim: LuaValue): boolean {
  if (!(verbatim instanceof LuaTable)) return false;
  const format = verbatim.get("format");
  const text = verbatim.get("string");
  if (typeof format !== "string" || typeof text !== "string") return false;
  reply.verbatim(format.slice(0, 3).padEnd(3), Buffer.from(text, "latin1"));
  return true;
}

function answerEntries(reply: Reply, table: LuaTable, protocol: 2 | 3, depth: number): boolean {
  const map = table.get("map");
  const set = map instanceof LuaTable ? undefined : table.get("set");
  const entries = map instanceof LuaTable ? map : set;
  if (!(entries instanceof LuaTable)) return false;
  const all = entriesOf(entries);
  if (entries === map) reply.map(all.length);
  else reply.set(all.length);
  for (const [key, value] of all) {
    replyWithValue(reply, key, protocol, depth + 1);
    if (entries === map) replyWithValue(reply, value, protocol, depth + 1);
  }
  return true;
}

function listLength(table: LuaTable): number {
  let length = 0;
  while (table.get(length + 1) !== undefined) length++;
  return length;
}
