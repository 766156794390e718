/**
 * Made-up requests to our command table: a key with another value than before was named as changed, and one that was named has
 * another value, or the command is known to write without looking. Needs no redis-server. COMPAT_SEEDS=n runs more,
 * COMPAT_FIRST_SEED=n starts elsewhere.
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

/** What changes without a word, as in Redis. */
const SILENT: Readonly<Record<string, string>> = {
  XACK: "a stream is as it was, whatever happens to its groups",
  XAUTOCLAIM: "the same",
  XCLAIM: "the same",
  XGROUP: "the same",
  XREADGROUP: "the same",
  XSETID: "its entries are as they were",
  PFDEBUG: "it counts the same, and is only laid out otherwise",
};

/**
 * These write whatever was there before, and what they write may be the same; in Redis they count as changes, too. ZADD and GEOADD
 * may name a member twice, and leave it with the score it had.
 */
const WRITE_WITHOUT_LOOKING = new Set(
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

/** Value and expiry of each key. */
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
      const answers = ["DUMP", "PEXPIRETIME"].map((command) =>
        evaluator.run(encodeWords([command, name])).toString("latin1"),
      );
      return [name, answers.join("")];
    }),
  );
}

/** What was said and is not so, or is so and was not said. */
function lies(words: readonly string[], news: KeyEvents, before: Values, after: Values): string[] {
  const command = words[0].toUpperCase();
  const isOther = (key: string): boolean => before.get(key) !== after.get(key);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(isOther);
  const untold = changed.filter(
    (key) => !news.changed.includes(key) && !news.changed.includes(ALL_KEYS),
  );
  const unchanged = news.changed.filter(
    (key) => key !== ALL_KEYS && !isOther(key) && !news.events.includes(`expired ${key}`),
  );
  return [
    ...(command in SILENT ? [] : untold.map((key) => `${key} has changed, and nobody was told`)),
    ...(WRITE_WITHOUT_LOOKING.has(command)
      ? []
      : unchanged.map((key) => `${key} is as it was, and was told to have changed`)),
  ];
}

test.each(PROFILES)("what has changed is told, and what is told has changed (%s)", (profile) => {
  const heard = new RecordedKeyEvents();
  const evaluator = new Evaluator({ nowMs: () => NOW_MS, random: () => 0.5 });
  evaluator.changes.changeListener = heard;
  let changes = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const generator = new CommandGenerator(new Prng(seed), profile);
    evaluator.clear();
    let before: Values = new Map();
    for (let index = 0; index < REQUESTS_PER_SEED; index++) {
      const words = generator.next();
      heard.take();
      evaluator.run(encodeWords(words));
      const news = heard.take();
      const after = valuesOf(evaluator);
      const where = `seed ${seed}, request ${index}: ${JSON.stringify(words).slice(0, 300)}`;
      expect(lies(words, news, before, after), where).toEqual([]);
      changes += news.changed.length;
      before = after;
    }
  }
  expect(changes).toBeGreaterThan(0);
});
