/** The commands that list keys. */
import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import type { EntryRef } from "@ferrite/storage";
import { INVALID_CURSOR, parseCursor, parseScanOptions } from "../arguments/scan-options.ts";
import { LONG_PATTERNS, SCAN_ARGUMENTS } from "../collection-scan.ts";
import { read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { WALK_NS } from "../costs.ts";
import { typeName } from "../value-types.ts";
import { keysCost, randomKeyCost, scanCost } from "./costs.ts";
import { firstMatch, keyMatcher, visibleKeys } from "./key-matcher.ts";

function replyKeys(context: KeyContext, refs: readonly EntryRef[]): void {
  context.reply.array(refs.length);
  for (const ref of refs) replyKey(context, ref);
}

function replyKey(context: KeyContext, ref: EntryRef): void {
  const { keyspace } = context;
  const start = keyspace.keyStart(ref);
  context.reply.bulkRange(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
}

export const keys: ReadCommand = read("keys", "generic", {
  summary: "Lists the keys that match a pattern",
  differs: LONG_PATTERNS,
  complexity:
    "O(N) where N is the number of keys of the database, for names and patterns of bounded " +
    "length",
  since: "1.0.0",
  flags: ["readonly"],
  categories: ["keyspace", "dangerous"],
  syntax: "pattern:pattern",
  tips: ["request_policy:all_shards", "nondeterministic_output_order"],
  cost: keysCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    if (argv.length(1) > GLOB_BYTES_MAX) return reply.error(PATTERN_TOO_LONG);
    const matches = keyMatcher(context, new Glob(argv.bytes(1)), visibleKeys(context));
    const found: EntryRef[] = [];
    keyspace.forEach(nowMs, (ref) => {
      if (!matches(ref)) return;
      context.budget?.require(WALK_NS, FOUND_BYTES);
      found.push(ref);
    });
    replyKeys(context, found);
  },
});

/** The memory per matching key, including the garbage from the list's growth. */
const FOUND_BYTES = 16;

export const scan: ReadCommand = read("scan", "generic", {
  summary: "Iterates over keys with a cursor",
  differs: LONG_PATTERNS,
  complexity: "O(1) per call, O(N) for all keys",
  since: "2.8.0",
  flags: ["readonly"],
  syntax: `${SCAN_ARGUMENTS} [TYPE type]@6.0.0`,
  history: [["6.0.0", "Added the `TYPE` option."]],
  tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  cost: scanCost,
  run(context) {
    const { keyspace, nowMs, reply } = context;
    const cursor = parseCursor(context, 1);
    if (cursor === null) return reply.error(INVALID_CURSOR);
    const options = parseScanOptions(context, 2, "type");
    if (typeof options === "string") return reply.error(options);
    const { count, glob, type } = options;
    const matches = keyMatcher(context, glob, visibleKeys(context));
    const found: EntryRef[] = [];
    const next = keyspace.scan(cursor, count, nowMs, (ref) => {
      if (!matches(ref)) return;
      if (type !== null && typeName(keyspace.type(ref)).toLowerCase() !== type) return;
      found.push(ref);
    });
    reply.array(2);
    reply.bulkText(next.toString());
    replyKeys(context, found);
  },
});

export const randomkey: ReadCommand = read("randomkey", "generic", {
  summary: "Returns a random key",
  since: "1.0.0",
  flags: ["readonly"],
  tips: ["request_policy:all_shards", "response_policy:special", "nondeterministic_output"],
  cost: randomKeyCost,
  run(context) {
    const own = visibleKeys(context);
    const matches = keyMatcher(context, null, own);
    for (let draws = 0; draws < DRAWS_MAX; draws++) {
      const ref = context.keyspace.randomKey(() => context.random(), context.nowMs);
      if (ref === 0) break;
      if (matches(ref)) return replyKey(context, ref);
    }
    const ref = own === null ? 0 : firstMatch(context, matches);
    return ref === 0 ? context.reply.nullBulk() : replyKey(context, ref);
  },
});

/** While nearly all keys are hidden because slots are being moved, the reply may be nil. */
const DRAWS_MAX = 100;
