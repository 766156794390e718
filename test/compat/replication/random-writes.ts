/** Random requests of every kind, among them those whose result depends on the time or on random numbers. */
import { CommandGenerator, type Profile } from "../command-generator.ts";
import { Prng } from "../prng.ts";
import type { Maker } from "../request-words.ts";
import { DATABASES } from "./replica.ts";

const PROFILES: readonly Profile[] = [
  "types",
  "floats",
  "hyperloglogs",
  "hashes",
  "field-expiry",
  "sets",
  "sortedSets",
  "geo",
  "streams",
  "lists",
  "sort",
];

const CALL = "return redis.pcall(unpack(ARGV))";
const RANDOM_SCRIPT = `
  redis.pcall('SELECT', ARGV[1])
  redis.pcall('RPUSH', KEYS[1], math.random(1000), redis.call('TIME')[2])
  redis.pcall('SET', KEYS[2], math.random(1000), 'PX', 2)
  if ARGV[2] == 'fail' then error('after its writes') end
  if ARGV[2] == 'undone' then redis.call('SETRANGE', 'undone', 1, 'x'); while true do end end`;
const COPY_BY_DUMP =
  "local value = redis.pcall('DUMP', KEYS[1]); return redis.pcall('RESTORE', KEYS[2], ARGV[1], value, 'REPLACE')";

const field = (g: Parameters<Maker>[0]): string => g.word(["a", "b", "count"]);
const soon = (g: Parameters<Maker>[0]): string => g.word(["1", "2", "500000"]);
const library = (name: string, own: string): string =>
  `#!lua name=${name}\nredis.register_function('${own}', function(keys) return redis.pcall('INCR', keys[1]) end)`;

const OTHERS: readonly Maker[] = [
  (g) => ["PEXPIRE", g.key(), "1"],
  (g) => ["PEXPIRE", g.key(), "2"],
  (g) => ["HPEXPIRE", g.key(), soon(g), "FIELDS", "2", field(g), field(g)],
  (g) => [
    "HSETEX",
    g.key(),
    ...g.word(["PX 1", "PX 900000", "KEEPTTL", "PXAT 1", "FNX"]).split(" "),
    "FIELDS",
    "1",
    field(g),
    "7",
  ],
  (g) => [
    "HGETEX",
    g.key(),
    ...g.word(["PX 1", "PX 900000", "PERSIST", "PXAT 1"]).split(" "),
    "FIELDS",
    "1",
    field(g),
  ],
  (g) => ["HGETDEL", g.key(), "FIELDS", "1", field(g)],
  (g) => ["SPOP", g.key(), ...(g.oneIn(2) ? [] : [g.word(["1", "3", "100"])])],
  (g) => [
    "XADD",
    g.word(["s", "t"]),
    ...(g.oneIn(3) ? ["MAXLEN", "~", "3"] : []),
    "*",
    "a",
    g.text(),
  ],
  (g) => [
    "XREADGROUP",
    "GROUP",
    "g",
    g.word(["c1", "c2"]),
    "COUNT",
    "2",
    "STREAMS",
    "s",
    "t",
    ">",
    ">",
  ],
  (g) => ["XGROUP", "CREATE", g.word(["s", "t"]), "g", "0", "MKSTREAM"],
  (g) => ["XAUTOCLAIM", "s", "g", "c3", g.word(["0", "1"]), "0"],
  (g) => [g.word(["BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX"]), g.key(), g.key(), "0.001"],
  (g) => ["BLMOVE", g.key(), g.key(), "LEFT", "RIGHT", "0.001"],
  (g) => ["BRPOPLPUSH", g.key(), g.key(), "0.001"],
  (g) => ["BLMPOP", "0.001", "2", g.key(), "COUNT", "RIGHT", ...(g.oneIn(2) ? ["COUNT", "2"] : [])],
  (g) => ["BZMPOP", "0.001", "1", g.key(), "MAX", "COUNT", "2"],
  (g) => ["RPUSH", g.word(["COUNT", g.key()]), "1", "2", "3"],
  (g) => ["MSETEX", "2", g.key(), g.text(), g.key(), g.text(), "PX", soon(g)],
  (g) => ["INCREX", g.key(), "BYINT", "2", "PX", soon(g)],
  (g) => ["DELEX", g.key(), "IFNE", g.text()],
  (g) => ["CAS", g.key(), "1", "2"],
  (g) => [g.word(["LOCK", "EXTEND"]), g.key(), "owner", soon(g)],
  (g) => ["RATELIMIT.ADD", g.key(), "900000", "5"],
  (g) => ["JSON.SET", g.key(), "$", "[1]"],
  (g) => ["BF.ADD", g.key(), "item"],
  (g) => [g.word(["RENAME", "RENAMENX"]), g.key(), g.key()],
  (g) => ["MOVE", g.key(), g.word(DATABASES)],
  (g) => ["COPY", g.key(), g.key(), "DB", g.word(DATABASES)],
  (g) =>
    g.oneIn(4) ? ["SWAPDB", g.word(DATABASES), g.word(DATABASES)] : ["SELECT", g.word(DATABASES)],
  (g) => (g.oneIn(10) ? ["FLUSHDB", g.word(["SYNC", "ASYNC"])] : ["SELECT", "0"]),
  (g) => [
    "EVAL",
    RANDOM_SCRIPT,
    "2",
    g.key(),
    g.key(),
    g.word(DATABASES),
    g.word(["", "fail", "undone"]),
  ],
  (g) => ["EVAL", COPY_BY_DUMP, "2", g.word(["s", g.key()]), g.key(), g.word(["0", "900000"])],
  (g) => ["FUNCTION", "LOAD", "REPLACE", library(g.word(["one", "two"]), g.word(["f", "g"]))],
  (g) =>
    g.oneIn(3) ? ["FUNCTION", "DELETE", g.word(["one", "two"])] : ["FCALL", "f", "1", g.key()],
];

/** Requests that only Redis 8 supports. */
const REDIS_8: readonly Maker[] = [
  (g) => ["XNACK", "s", "g", g.word(["SILENT", "FAIL"]), "IDS", "2", "9-0", "9-1", "FORCE"],
  (g) => ["XADD", "t", "IDMP", "producer", g.word(["1", "2", "3"]), "*", "a", "b"],
  (g) => ["XADD", "t", "IDMPAUTO", "producer", "*", "a", g.text()],
  (g) => ["XREADGROUP", "GROUP", "g", g.word(["c1", "c2"]), "CLAIM", "1", "STREAMS", "s", ">"],
  (g) => [
    "VADD",
    g.oneIn(8) ? g.key() : "vectors",
    "VALUES",
    "2",
    "1",
    "2",
    g.word(["x", "y"]),
    "SETATTR",
    '{"a":1}',
  ],
  (g) => ["VREM", "vectors", g.word(["x", "y"])],
];

/** The lifetime of keys and fields in `rescuedWrites`. */
export const SHORT_LIFE_MS = 150;

/** Transactions that give keys and fields a short life, write to them, and then remove or extend their expiry times. */
export function rescuedWrites(seed: number, count: number): string[][] {
  const random = new Prng(seed);
  const life = String(SHORT_LIFE_MS);
  return Array.from({ length: count }, (_, at) => `rescued${seed}:${at}`).flatMap((key) => {
    const fields = (): string => random.pick(["FIELDS 1 a", "FIELDS 1 b", "FIELDS 2 a b"]);
    const steps = (): string[] => [
      `HPERSIST ${key} ${fields()}`,
      `HGETEX ${key} PERSIST ${fields()}`,
      `HGETEX ${key} PX 900000 ${fields()}`,
      `HPEXPIRE ${key} 900000 ${random.pick(["XX", "GT"])} ${fields()}`,
      `HSETEX ${key} KEEPTTL FIELDS 1 a 5`,
      `HINCRBY ${key} b 1`,
      `HSETNX ${key} a 6`,
      `HSET ${key} b 7`,
      `HDEL ${key} a`,
      `HGETDEL ${key} FIELDS 1 b`,
      `COPY ${key} ${key}:copy; RENAME ${key}:copy ${key}`,
      `MOVE ${key} 1; SELECT 1; MOVE ${key} 0; SELECT 0`,
      `PEXPIRE ${key} ${life}; HSET ${key} c 8; PERSIST ${key}`,
    ];
    const lines = [
      `MULTI; HSET ${key} a 1 b 2; HPEXPIRE ${key} ${life} FIELDS 2 a b`,
      ...Array.from({ length: 3 }, () => random.pick(steps())),
      `HPEXPIRE ${key} 900000 XX FIELDS 2 a b; EXEC`,
    ];
    return lines.flatMap((line) => line.split("; ")).map((line) => line.split(" "));
  });
}

/** A few of the requests are grouped into transactions, or run by a script. */
export function randomWrites(seed: number, count: number, hasRedis8: boolean): string[][] {
  const random = new Prng(seed);
  const profiles = hasRedis8 ? [...PROFILES, "redis-8-streams" as const] : PROFILES;
  const generator = new CommandGenerator(random, profiles[seed % profiles.length]);
  const others = [...OTHERS, ...(hasRedis8 ? REDIS_8 : [])];
  const next = (): string[] =>
    random.oneIn(3) ? random.pick(others)(generator) : generator.next();
  return Array.from({ length: count }).flatMap(() => {
    if (random.oneIn(20)) return [["MULTI"], next(), next(), next(), ["EXEC"]];
    return [random.oneIn(10) ? ["EVAL", CALL, "0", ...next()] : next()];
  });
}
