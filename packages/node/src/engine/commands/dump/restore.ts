import type { ByteRange } from "@ferrite/storage";
import { RdbValueError, ValueInput } from "../../rdb/value-input.ts";
import { payloadContent } from "../../rdb/payload.ts";
import { unpackedLengthMax } from "../../rdb/lzf.ts";
import { readValue } from "../../rdb/value-reader.ts";
import type { Argv } from "../../resp/argv.ts";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { anyExpiry } from "../arguments/expire-time.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findKey } from "../lookup.ts";
import { STRING_BYTES_MAX } from "../string/value.ts";
import { BuiltValue } from "./built-value.ts";
import { isReadableAt } from "./payload-version.ts";
import { READ_NS, unpackingCharge } from "../costs.ts";
import { type Estimate, OverBudget } from "../views/budget-view.ts";
import { hasRedis88Payloads } from "../../replay/level-rules.ts";
import { LEVEL_0_5 } from "../../feature-level.ts";

const FACTS = {
  group: "generic",
  complexity:
    "O(1) to make the key and O(N*M) to unpack N elements of M bytes on average; O(N*M*log(N)) for a sorted set",
  since: "2.6.0",
  flags: ["denyoom"],
  categories: ["keyspace", "dangerous"],
  keySpecs: [keyAt(1, "OW", "update")],
  syntax:
    "key ttl:integer serialized-value [REPLACE]@3.0.0 [ABSTTL]@5.0.0 " +
    "[IDLETIME seconds:integer]@5.0.0 [FREQ frequency:integer]@5.0.0",
  history: [
    ["3.0.0", "Added the `REPLACE` option."],
    ["5.0.0", "Added the `ABSTTL` option."],
    ["5.0.0", "Added the `IDLETIME` and `FREQ` options."],
  ],
  grows: { lengthOf: restoredBytes },
  cost: restoreCost,
} satisfies SharedFacts;

export const restore: WriteCommand = write("restore", FACTS, {
  summary: "Creates a key from a value serialized by DUMP",
  run: runRestore,
});

export const restoreAsking: WriteCommand = write(
  "restore-asking",
  { ...FACTS, group: "server" },
  {
    summary: "RESTORE, as MIGRATE sends it from a node of a Redis Cluster",
    since: "3.0.0",
    needsLevel: LEVEL_0_5,
    flags: ["denyoom", "asking"],
    docFlags: ["syscmd"],
    run: runRestore,
  },
);

const FREQUENCY_MAX = 255;
const STRING_TYPE = 0;
/** Short numbers take a little over three times as much in a large set or sorted set as in its payload. */
const ELEMENT_GROWTH = 4;

interface Options {
  readonly replace: boolean;
  readonly isAbsolute: boolean;
  readonly use: { readonly idleSeconds: number | null; readonly frequency: number | null };
}

function runRestore(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = parseOptions(argv);
  if (typeof options === "string") return reply.error(options);
  const old = findKey(context, 1);
  if (old !== 0 && !options.replace) return reply.error("BUSYKEY Target key name already exists.");
  const expireAtMs = expiryOf(context, options);
  if (typeof expireAtMs === "string") return reply.error(expireAtMs);
  const content = payloadContent(argv.bytes(3), !hasRedis88Payloads(context.featureLevel));
  if (content === null) return reply.error("ERR DUMP payload version or checksum are wrong");
  const key = { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] };
  // Remove an expired entry first, because `exchange` expects the key to be absent.
  if (old === 0) keyspace.remove(key.buffer, key.start, key.end, nowMs);
  if (!keyspace.exchange(old, key, () => build(context, key, content)))
    return reply.error("ERR Bad data format");
  if (expireAtMs !== 0 && expireAtMs <= nowMs) {
    keyspace.remove(key.buffer, key.start, key.end, nowMs);
    if (old !== 0) context.changed(1, KeyEvent.Generic, "del");
    reply.ok();
    return;
  }
  const ref = keyspace.find(key.buffer, key.start, key.end, nowMs);
  keyspace.bringUse(ref, options.use, nowMs);
  if (expireAtMs !== 0) keyspace.setExpireAt(ref, expireAtMs);
  context.happened(1, KeyEvent.New, "new");
  context.changed(1, KeyEvent.Generic, "restore");
  reply.ok();
}

/** Compressed strings and elements are charged as they are decoded; `exchange` undoes a value that is refused halfway. */
function restoreCost(estimate: Estimate): void {
  estimate.work(estimate.argv.length(3) * 3 * READ_NS);
}

/** Estimates the size of the restored key. */
function restoredBytes(argv: Argv): number {
  const payload = argv.bytes(3);
  return unpackedLengthMax(payload) * (payload[0] === STRING_TYPE ? 1 : ELEMENT_GROWTH);
}

/** Returns false if the value is corrupt or empty. */
function build(context: WriteContext, key: ByteRange, content: Buffer): boolean {
  if (!isReadableAt(context.featureLevel, content)) return false;
  const value = new BuiltValue(context, key);
  const input = new ValueInput(content.subarray(1), STRING_BYTES_MAX, unpackingCharge(context));
  try {
    readValue(content[0], input, value);
    return value.end();
  } catch (error) {
    if (error instanceof OverBudget) value.abandon();
    if (!(error instanceof RdbValueError)) throw error;
    value.abandon();
    return false;
  }
}

/** Returns the expiry in Unix ms, 0 for none, or an error text. */
function expiryOf(
  { argv, nowMs, featureLevel }: WriteContext,
  { isAbsolute }: Options,
): number | string {
  const ttl = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (ttl === null) return NOT_AN_INTEGER;
  if (ttl < 0) return "ERR Invalid TTL value, must be >= 0";
  if (Number(ttl) === 0) return 0;
  const form = { unit: "milliseconds", origin: isAbsolute ? "epoch" : "now" } as const;
  return anyExpiry(ttl, form, nowMs, featureLevel) ?? Number.MAX_SAFE_INTEGER;
}

function parseOptions(argv: Argv): Options | string {
  let replace = false;
  let isAbsolute = false;
  let idleSeconds: number | null = null;
  let frequency: number | null = null;
  for (let index = 4; index < argv.count; index++) {
    const hasValue = index + 1 < argv.count;
    if (argv.isWord(index, "REPLACE")) replace = true;
    else if (argv.isWord(index, "ABSTTL")) isAbsolute = true;
    else if (argv.isWord(index, "IDLETIME") && hasValue && frequency === null) {
      const seconds = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
      if (seconds === null) return NOT_AN_INTEGER;
      if (seconds < 0) return "ERR Invalid IDLETIME value, must be >= 0";
      idleSeconds = Number(seconds);
      index++;
    } else if (argv.isWord(index, "FREQ") && hasValue && idleSeconds === null) {
      const given = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
      if (given === null) return NOT_AN_INTEGER;
      if (given < 0 || given > FREQUENCY_MAX) {
        return "ERR Invalid FREQ value, must be >= 0 and <= 255";
      }
      frequency = Number(given);
      index++;
    } else return SYNTAX_ERROR;
  }
  return { replace, isAbsolute, use: { idleSeconds, frequency } };
}
