/**
 * Checks which keys Ferrite's commands report to the change listener, which drives keyspace events and client-side cache
 * invalidation. Every key that a random request changes must be reported. Every reported key must have changed, unless the command
 * writes unconditionally. No redis-server is needed. COMPAT_SEEDS=n runs more seeds, and COMPAT_FIRST_SEED=n sets the first seed.
 */
import { expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { ALL_KEYS, RecordedKeyEvents, type KeyEvents } from "./recorded-key-events.ts";
import { Prng } from "./prng.ts";
import { encodeWords } from "./requests.ts";

const NOW_MS = 1_800_000_000_000;
const REQUESTS_PER_SEED = 100;
const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(20));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);

const PROFILES: readonly Profile[] = [
  "mixed",
  "floats",
  "bitmaps",
  "hyperloglogs",
  "hashes",
  "field-expiry",
  "sets",
  "lists",
  "sort",
  "sortedSets",
  "geo",
  "streams",
  "types",
];

/** Commands that change a key without reporting it, as in Redis. */
const SILENT: Readonly<Record<string, string>> = {
  XACK: "changes to consumer groups do not count as changes to the stream",
  XAUTOCLAIM: "the same",
  XCLAIM: "the same",
  XGROUP: "the same",
  XREADGROUP: "the same",
  XSETID: "the entries are unchanged",
  PFDEBUG: "only the encoding changes, not the count",
};

/**
 * These commands write regardless of the old value, so the new value may be the same. Redis reports that as a change too. ZADD and
 * GEOADD may name a member twice and leave it with its old score.
 */
const UNCONDITIONAL_WRITES = new Set(
  [
    ["SET", "SETEX", "PSETEX", "GETSET", "MSET", "GETEX", "APPEND", "SETRANGE", "INCRBYFLOAT"],
    ["INCRBY", "DECRBY", "BITOP", "BITFIELD", "PFADD", "PFMERGE"],
    ["COPY", "RENAME", "EXPIRE", "EXPIREAT", "PEXPIRE", "PEXPIREAT", "SORT"],
    ["HSET", "HMSET", "HINCRBY", "HINCRBYFLOAT", "HEXPIRE", "HEXPIREAT", "HPEXPIRE", "HPEXPIREAT"],
    ["LSET", "LTRIM", "LMOVE", "RPOPLPUSH", "SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE"],
    ["ZUNIONSTORE", "ZINTERSTORE", "ZDIFFSTORE", "ZRANGESTORE"],
    ["ZADD", "GEOADD", "GEOSEARCHSTORE", "GEORADIUS", "GEORADIUSBYMEMBER"],
  ].flat(),
);

type Values = ReadonlyMap<string, string>;

/** Returns the serialized value and the expiry time of each key. */
function valuesOf(evaluator: Evaluator): Values {
  const { keyspace } = evaluator;
  const names: string[] = [];
  keyspace.forEach(NOW_MS, (ref) => {
    const start = keyspace.keyStart(ref);
    const bytes = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
    names.push(Buffer.from(bytes).toString("latin1"));
  });
  return new Map(
    names.map((name) => {
      const replies = ["DUMP", "PEXPIRETIME"].map((command) =>
        evaluator.run(encodeWords([command, name])).toString("latin1"),
      );
      return [name, replies.join("")];
    }),
  );
}

/** Returns a message for each unreported change, and for each report of an unchanged key. */
function wrongReports(
  words: readonly string[],
  reported: KeyEvents,
  before: Values,
  after: Values,
): string[] {
  const command = words[0].toUpperCase();
  const hasChanged = (key: string): boolean => before.get(key) !== after.get(key);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(hasChanged);
  const unreported = changed.filter(
    (key) => !reported.changed.includes(key) && !reported.changed.includes(ALL_KEYS),
  );
  const unchanged = reported.changed.filter(
    (key) => key !== ALL_KEYS && !hasChanged(key) && !reported.events.includes(`expired ${key}`),
  );
  return [
    ...(command in SILENT
      ? []
      : unreported.map((key) => `${key} has changed, but was not reported`)),
    ...(UNCONDITIONAL_WRITES.has(command)
      ? []
      : unchanged.map((key) => `${key} is unchanged, but was reported as changed`)),
  ];
}

test.each(PROFILES)(
  "random commands report exactly the keys that they change, apart from the listed exceptions (%s)",
  (profile) => {
    const recorder = new RecordedKeyEvents();
    const evaluator = new Evaluator({ nowMs: () => NOW_MS, random: () => 0.5 });
    evaluator.changes.changeListener = recorder;
    let changes = 0;
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const generator = new CommandGenerator(new Prng(seed), profile);
      evaluator.clear();
      let before: Values = new Map();
      for (let index = 0; index < REQUESTS_PER_SEED; index++) {
        const words = generator.next();
        recorder.take();
        evaluator.run(encodeWords(words));
        const reported = recorder.take();
        const after = valuesOf(evaluator);
        const where = `seed ${seed}, request ${index}: ${JSON.stringify(words).slice(0, 300)}`;
        expect(wrongReports(words, reported, before, after), where).toEqual([]);
        changes += reported.changed.length;
        before = after;
      }
    }
    expect(changes).toBeGreaterThan(0);
  },
);
