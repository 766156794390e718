/** BLESS, which protects keys from eviction. */
import type { EntryRef } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { integerAt } from "../arguments/integer.ts";
import { INVALID_CURSOR, parseCursor } from "../arguments/scan-options.ts";
import { container, keyAt, read, write, type SharedFacts } from "../builders.ts";
import type { ContainerCommand, KeyContext, WriteContext } from "../command.ts";
import { costPerArgument, largestOption, READ_NS, SEEK_NS } from "../costs.ts";
import { NO_SUCH_KEY, NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { helpCommand } from "../registry/help.ts";
import { keyMatcher, visibleKeys } from "./key-matcher.ts";

const MARK = "NO-EVICT";
const SCAN_COUNT_DEFAULT = 10;

const FACTS = { group: "generic", since: "8.12.0", needsLevel: LEVEL_0_5 } as const;
const CHANGE = {
  ...FACTS,
  categories: ["dangerous"],
  keySpecs: [keyAt(2, "RW", "update")],
  syntax: `key ${MARK}`,
  cost: costPerArgument(SEEK_NS),
} satisfies SharedFacts;

/** Returns null after an error reply. */
function existingKey(context: KeyContext): EntryRef | null {
  return findKey(context, 2) || refused(context.reply, NO_SUCH_KEY);
}

function change(context: WriteContext, isBlessed: boolean): void {
  if (!context.argv.isWord(3, MARK)) return context.reply.error(SYNTAX_ERROR);
  const ref = existingKey(context);
  if (ref === null) return undefined;
  const hasChanged = context.keyspace.blessed.set(ref, isBlessed);
  if (hasChanged && isBlessed) context.changed(2, KeyEvent.Generic, "bless");
  else if (hasChanged) {
    context.happened(2, KeyEvent.Silent, "bless-clear");
    context.effects?.addRequest();
  }
  return context.reply.integer(Number(hasChanged));
}

function scanBlessed(context: KeyContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const cursor = parseCursor(context, 2);
  if (cursor === null) return reply.error(INVALID_CURSOR);
  const hasCount = argv.count === 6 && argv.isWord(4, "COUNT");
  if (!argv.isWord(3, MARK) || (argv.count > 4 && !hasCount)) return reply.error(SYNTAX_ERROR);
  const count = hasCount ? integerAt(argv, 5) : SCAN_COUNT_DEFAULT;
  if (!(count > 0)) return reply.error(Number.isNaN(count) ? NOT_AN_INTEGER : SYNTAX_ERROR);
  const matches = keyMatcher(context, null, visibleKeys(context));
  const found: EntryRef[] = [];
  const next = keyspace.blessed.scan(Number(cursor), count, (ref) => {
    context.budget?.require(keyspace.keyLength(ref) * READ_NS, 0);
    const hasExpired = (keyspace.expireAtMs(ref) || Infinity) < nowMs;
    if (!hasExpired && matches(ref)) found.push(ref);
  });
  reply.array(2);
  reply.bulkText(String(next));
  reply.array(found.length);
  for (const ref of found) {
    const start = keyspace.keyStart(ref);
    reply.bulkRange(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
  }
  return undefined;
}

export const bless: ContainerCommand = container("bless", FACTS, {
  summary: "A container for the commands that protect keys from eviction",
  subcommands: [
    write("bless|clear", CHANGE, {
      summary: "Allows the eviction of a key again",
      flags: ["fast"],
      run: (context) => change(context, false),
    }),
    read("bless|get", FACTS, {
      summary: "Returns the protections of a key",
      flags: ["fast"],
      keySpecs: [keyAt(2, "RO")],
      syntax: "key",
      cost: costPerArgument(SEEK_NS),
      run(context) {
        const ref = existingKey(context);
        if (ref === null) return;
        const isBlessed = context.keyspace.blessed.has(ref);
        context.reply.array(Number(isBlessed));
        if (isBlessed) context.reply.bulkText(MARK);
      },
    }),
    helpCommand("bless", FACTS, [
      `SET <key> ${MARK}`,
      "    Protect a key from eviction.",
      `CLEAR <key> ${MARK}`,
      "    Allow the eviction of a key again.",
      "GET <key>",
      "    Return the protections of a key.",
      `SCAN <cursor> ${MARK} [COUNT <count>]`,
      "    Iterate over the protected keys.",
    ]),
    read("bless|scan", FACTS, {
      summary: "Iterates over the keys that are protected from eviction",
      complexity: "O(1) per call, O(N) for all N protected keys",
      flags: ["readonly"],
      syntax: `cursor:integer ${MARK} [COUNT count:integer]`,
      tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
      cost(estimate) {
        const count = largestOption(estimate.argv, "COUNT", 4) || SCAN_COUNT_DEFAULT;
        estimate.work(Math.min(count, estimate.keyspace.size) * SEEK_NS);
      },
      run: scanBlessed,
    }),
    write("bless|set", CHANGE, {
      summary: "Protects a key from eviction",
      flags: ["denyoom", "fast"],
      run: (context) => change(context, true),
    }),
  ],
});
