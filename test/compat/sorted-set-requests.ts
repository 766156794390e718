/** Random sorted set requests. */
import type { Maker, RequestWords } from "./request-words.ts";

/** These keys hold any scores and members, and sometimes outgrow the packed encoding. */
const KEYS = ["z", "y", "x"];
/** All members of this key have the score 0, as lexicographic ranges require. */
const NAMES = "names";
/** This key stays packed, where Redis's lexicographic ranges are deterministic even with different scores. */
const SMALL = "small";
/** One of these keys holds a string, and the other does not exist. */
const OTHERS = ["text", "none"];

const MEMBERS = ["a", "b", "c", "d", "e", "aa", "ab", "B", "", "\x00", "\xff\xfe", "1", "10", "-5"];
const LONG_MEMBERS = ["x".repeat(64), "x".repeat(65), "y".repeat(300)];
const SCORES = [
  "0",
  "-0",
  "1",
  "1",
  "2",
  "-1",
  "3",
  "1.5",
  "0.1",
  "-2.25",
  "1e17",
  "-1e17",
  "123456789012",
  "9007199254740993",
  "4611686018427387904",
  "1e300",
  "1.7976931348623157e308",
  "5e-324",
  "inf",
  "-inf",
  "+Infinity",
  "0x1F",
  "0x.8p1",
  ".5",
  "5.",
];
const NOT_SCORES = ["nan", "", "x", " 1", "1 ", "1e400", "1e-400", "0x", "1.2.3", "(1", "1\x00"];
const COUNTS = ["0", "1", "2", "3", "10", "200", "-1", "-2", "x", "9223372036854775807"];
const PLACES = ["0", "1", "2", "3", "-1", "-2", "-3", "100", "-100", "9223372036854775807", "1.5"];
const NAME_BOUNDS = [
  "-",
  "+",
  "[a",
  "(a",
  "[b",
  "(b",
  "[",
  "(",
  "[c",
  "(\xff",
  "[aa",
  "a",
  "",
  "-x",
];

export const SORTED_SET_REQUESTS: readonly Maker[] = [
  (g) => ["ZADD", changed(g), ...scored(g, 4)],
  (g) => ["ZADD", changed(g), ...scored(g, 4)],
  (g) => ["ZADD", changed(g), ...options(g), ...scored(g, 2)],
  (g) => ["ZADD", changed(g), ...options(g), "INCR", score(g), member(g)],
  (g) => ["ZADD", SMALL, ...options(g), score(g), g.word(MEMBERS)],
  (g) => ["ZADD", NAMES, "0", member(g), "0", member(g)],
  (g) => (g.oneIn(6) ? ["ZADD", NAMES, ...many(0)] : ["ZCARD", key(g)]),
  (g) => (g.oneIn(3) ? ["ZADD", g.word(KEYS), ...many(g.below(2))] : ["ZCARD", key(g)]),
  (g) => ["ZINCRBY", changed(g), score(g), member(g)],
  (g) => [g.word(["ZSCORE", "ZRANK", "ZREVRANK"]), key(g), member(g)],
  (g) => ["ZMSCORE", key(g), member(g), member(g), member(g)],
  (g) => ["ZREM", g.word([...KEYS, SMALL, NAMES]), member(g), member(g)],
  (g) => ["ZCOUNT", key(g), bound(g), bound(g)],
  (g) => ["ZRANGE", key(g), g.word(PLACES), g.word(PLACES), ...rangeOptions(g, ["REV"])],
  (g) => ["ZRANGE", key(g), bound(g), bound(g), "BYSCORE", ...rangeOptions(g, ["REV", "LIMIT"])],
  (g) => ["ZRANGE", named(g), ...names(g), "BYLEX", ...rangeOptions(g, ["REV"])],
  (g) => ["ZRANGE", NAMES, ...names(g), "BYLEX", ...rangeOptions(g, ["REV", "LIMIT"])],
  (g) => ["ZREVRANGE", key(g), g.word(PLACES), g.word(PLACES), ...rangeOptions(g, [])],
  (g) => [
    g.word(["ZRANGEBYSCORE", "ZREVRANGEBYSCORE"]),
    key(g),
    bound(g),
    bound(g),
    ...rangeOptions(g, ["LIMIT"]),
  ],
  (g) => [
    g.word(["ZRANGEBYLEX", "ZREVRANGEBYLEX"]),
    NAMES,
    ...names(g),
    ...(g.oneIn(3) ? ["LIMIT", g.word(COUNTS), g.word(COUNTS)] : []),
  ],
  (g) => ["ZLEXCOUNT", named(g), ...names(g)],
  (g) => ["ZRANGESTORE", g.word(KEYS), key(g), g.word(PLACES), g.word(PLACES)],
  (g) => [
    "ZRANGESTORE",
    g.word(KEYS),
    key(g),
    bound(g),
    bound(g),
    "BYSCORE",
    ...rangeOptions(g, ["REV", "LIMIT"]),
  ],
  (g) =>
    g.oneIn(3)
      ? ["ZREMRANGEBYRANK", key(g), g.word(PLACES), g.word(PLACES)]
      : ["ZREMRANGEBYSCORE", key(g), bound(g), bound(g)],
  (g) => ["ZREMRANGEBYLEX", named(g), ...names(g)],
  (g) => [g.word(["ZPOPMIN", "ZPOPMAX"]), key(g), ...(g.oneIn(2) ? [g.word(COUNTS)] : [])],
  (g) => [
    "ZMPOP",
    g.word(["1", "2", "2", "3", "0", "x"]),
    key(g),
    key(g),
    g.word(["MIN", "MAX", "max"]),
    ...(g.oneIn(2) ? ["COUNT", g.word(COUNTS)] : []),
  ],
  (g) => [
    "ZRANDMEMBER",
    key(g),
    ...(g.oneIn(3) ? [] : [g.word(["0", "1", "-3", "500", "2", "x", "-9223372036854775808"])]),
    ...(g.oneIn(2) ? ["WITHSCORES"] : []),
  ],
  (g) => [
    "ZSCAN",
    key(g),
    g.word(["0", "0", "0", "x"]),
    "COUNT",
    "5000",
    "MATCH",
    g.word(["*", "a*", "?"]),
  ],
  (g) => [g.word(["ZUNION", "ZINTER"]), ...combined(g), ...weighing(g), ...withScores(g)],
  (g) => [g.word(["ZUNION", "ZINTER"]), ...combined(g), ...weighing(g), ...withScores(g)],
  (g) => [g.word(["ZUNIONSTORE", "ZINTERSTORE"]), g.word(KEYS), ...combined(g), ...weighing(g)],
  (g) => ["ZDIFF", ...combined(g), ...withScores(g)],
  (g) => ["ZDIFFSTORE", g.word(KEYS), ...combined(g)],
  (g) => ["ZINTERCARD", ...combined(g), ...(g.oneIn(2) ? ["LIMIT", g.word(COUNTS)] : [])],
  (g) => ["SADD", "set", member(g), member(g), member(g)],
  (g) => [g.word(["DEL", "TYPE"]), key(g)],
  (g) => ["OBJECT", "ENCODING", g.word([...KEYS, SMALL, NAMES])],
  (g) => (g.oneIn(3) ? ["SET", "text", "v"] : ["GET", key(g)]),
  (g) => [g.word(["COPY", "RENAME"]), g.word(KEYS), g.word(KEYS)],
];

function key(g: RequestWords): string {
  return g.oneIn(15) ? g.word(OTHERS) : g.word([...KEYS, ...KEYS, SMALL, NAMES]);
}

/** Returns a key that may receive any scores and members. */
function changed(g: RequestWords): string {
  return g.oneIn(15) ? "text" : g.word(KEYS);
}

function named(g: RequestWords): string {
  return g.oneIn(15) ? "none" : g.word([SMALL, NAMES]);
}

function member(g: RequestWords): string {
  if (g.oneIn(40)) return g.word(LONG_MEMBERS);
  return g.oneIn(6) ? `m${g.below(200)}` : g.word(MEMBERS);
}

function score(g: RequestWords): string {
  return g.oneIn(40) ? g.word(NOT_SCORES) : g.word(SCORES);
}

function scored(g: RequestWords, most: number): string[] {
  return Array.from({ length: 1 + g.below(most) }, () => [score(g), member(g)]).flat();
}

/** Enough members for the tree encoding. */
function many(step: number): string[] {
  return Array.from({ length: 140 }, (_, at) => [String(at * step), `m${at}`]).flat();
}

/** A key count followed by the keys. */
function combined(g: RequestWords): string[] {
  const keys = g.several(4, () => (g.oneIn(4) ? "set" : key(g)));
  return [g.oneIn(30) ? g.word(["0", "x", "-1", "9"]) : String(keys.length), ...keys];
}

function weighing(g: RequestWords): string[] {
  const chosen = g.oneIn(3) ? ["AGGREGATE", g.word(["SUM", "MIN", "MAX", "MAX", "AVG"])] : [];
  return g.oneIn(3) ? ["WEIGHTS", ...g.several(4, () => score(g)), ...chosen] : chosen;
}

function withScores(g: RequestWords): string[] {
  return g.oneIn(3) ? [] : ["WITHSCORES"];
}

function options(g: RequestWords): string[] {
  const words = ["NX", "XX", "GT", "LT", "CH", "ch"];
  return Array.from({ length: g.below(3) }, () => g.word(words));
}

function bound(g: RequestWords): string {
  if (g.oneIn(30)) return g.word(["", "(", " 1", "(x", "nan", "1e999", "[1", "1\x00x"]);
  return g.word(["", "", "("]) + g.word(["-inf", "+inf", ...SCORES]);
}

function names(g: RequestWords): [string, string] {
  return [g.word(NAME_BOUNDS), g.word(NAME_BOUNDS)];
}

function rangeOptions(g: RequestWords, words: readonly string[]): string[] {
  const chosen: string[] = g.oneIn(2) ? ["WITHSCORES"] : [];
  if (g.oneIn(2) && words.includes("REV")) chosen.push("REV");
  if (g.oneIn(2) && words.includes("LIMIT")) {
    chosen.push("LIMIT", g.word(COUNTS), g.word(COUNTS));
  }
  return chosen;
}
