/**
 * Random stream requests. There are few ids, so that requests collide, and some values fill a node of Redis's radix
 * tree. No request blocks, and no id depends on a clock.
 */
import type { Maker, RequestWords } from "./request-words.ts";

/** One key is more frequent, so that its stream grows long. */
const KEYS = ["s", "s", "s", "s", "t", "\x00\xff"];
const GROUPS = ["g", "g", "g", "h", ""];
const CONSUMERS = ["c1", "c1", "c2", "c3", "\xff"];
const FIELDS = ["a", "b", "", "sensor"];
const TIMES = ["9", "9", "9", "9", "9", "3", "12", "20"];
const ODD_IDS = [
  "0-0",
  "0-1",
  "0",
  "9",
  "12",
  "-",
  "+",
  "(9",
  "(9-3",
  "(-",
  "(0-0",
  "$",
  ">",
  "x",
  "",
  "9-",
  "-9",
  "9-+4",
  "09-04",
  "9--4",
  "9--04",
  "18446744073709551615",
  "18446744073709551615-18446744073709551615",
  "18446744073709551616-1",
  "9-18446744073709551615",
];
const LONG = "long ".repeat(180);

const key = (g: RequestWords): string => (g.oneIn(25) ? g.key() : g.word(KEYS));
const group = (g: RequestWords): string => g.word(GROUPS);
const consumer = (g: RequestWords): string => g.word(CONSUMERS);
const number = (g: RequestWords, below: number): string =>
  String(g.several(below, () => 0).length - 1);
const id = (g: RequestWords): string =>
  g.oneIn(8) ? g.word(ODD_IDS) : `${g.word(TIMES)}-${number(g, 25)}`;
const ids = (g: RequestWords): string[] => g.several(5, () => id(g));
const newId = (g: RequestWords): string => (g.oneIn(15) ? id(g) : `${g.word(TIMES)}-*`);
const start = (g: RequestWords): string => (g.oneIn(2) ? "-" : id(g));
const end = (g: RequestWords): string => (g.oneIn(2) ? "+" : id(g));
/** Values with a common prefix use a different encoding. */
const stemmed = (g: RequestWords): string => g.word(["job", "job:", "jobs"]) + g.integer();
const value = (g: RequestWords): string => (g.oneIn(3) ? LONG : g.oneIn(2) ? stemmed(g) : g.text());
const content = (g: RequestWords): string[] =>
  g.oneIn(4) ? g.several(3, () => [g.word(FIELDS), value(g)]).flat() : ["a", value(g)];
const count = (g: RequestWords): string[] => (g.oneIn(2) ? ["COUNT", smallCount(g)] : []);
const smallCount = (g: RequestWords): string => (g.oneIn(15) ? g.integer() : number(g, 12));
/** The minimum idle time matches either all entries or only those whose idle time XCLAIM has set. */
const idle = (g: RequestWords): string => g.word(["0", "0", "0", "500000", "500000", "-1", "x"]);

function trim(g: RequestWords): string[] {
  const strategy = g.oneIn(2) ? ["MAXLEN", smallCount(g)] : ["MINID", id(g)];
  if (g.oneIn(2)) strategy.splice(1, 0, g.word(["=", "~", "~"]));
  return g.oneIn(4) ? [...strategy, "LIMIT", smallCount(g)] : strategy;
}

export const STREAM_REQUESTS: readonly Maker[] = [
  ...Array.from<Maker>({ length: 12 }).fill((g) => ["XADD", key(g), newId(g), ...content(g)]),
  (g) => ["XADD", key(g), ...trim(g), newId(g), ...content(g)],
  (g) => ["XADD", key(g), "NOMKSTREAM", newId(g), ...content(g)],
  (g) => ["XTRIM", key(g), ...trim(g)],
  (g) => ["XDEL", key(g), ...ids(g)],
  (g) => ["XDEL", key(g), ...ids(g)],
  (g) => ["XLEN", key(g)],
  (g) => ["XRANGE", key(g), start(g), end(g), ...count(g)],
  (g) => ["XREVRANGE", key(g), end(g), start(g), ...count(g)],
  (g) => ["XREAD", ...count(g), "STREAMS", key(g), id(g)],
  (g) => ["XREAD", ...count(g), "STREAMS", key(g), key(g), id(g), g.word(["$", "0", "9-3"])],
  (g) => ["XGROUP", "CREATE", key(g), group(g), id(g)],
  (g) => ["XGROUP", "CREATE", key(g), group(g), g.word(["0", "$"]), "MKSTREAM"],
  (g) => ["XGROUP", "CREATE", key(g), group(g), "0", "ENTRIESREAD", smallCount(g)],
  (g) => ["XGROUP", "SETID", key(g), group(g), id(g)],
  (g) => ["XGROUP", "SETID", key(g), group(g), id(g), "ENTRIESREAD", smallCount(g)],
  (g) => ["XGROUP", g.word(["CREATECONSUMER", "DELCONSUMER"]), key(g), group(g), consumer(g)],
  (g) => ["XGROUP", g.oneIn(4) ? "DESTROY" : "HELP", key(g), group(g)],
  ...Array.from<Maker>({ length: 4 }).fill((g) => [
    "XREADGROUP",
    "GROUP",
    group(g),
    consumer(g),
    ...count(g),
    ...(g.oneIn(6) ? ["NOACK"] : []),
    "STREAMS",
    key(g),
    g.oneIn(3) ? id(g) : ">",
  ]),
  (g) => ["XREADGROUP", "GROUP", group(g), consumer(g), "STREAMS", key(g), key(g), ">", id(g)],
  (g) => ["XACK", key(g), group(g), ...ids(g)],
  (g) => ["XPENDING", key(g), group(g)],
  (g) => ["XPENDING", key(g), group(g), start(g), end(g), smallCount(g)],
  (g) => ["XPENDING", key(g), group(g), "IDLE", idle(g), "-", "+", "10", consumer(g)],
  (g) => ["XCLAIM", key(g), group(g), consumer(g), idle(g), ...ids(g), ...claimOptions(g)],
  (g) => ["XCLAIM", key(g), group(g), consumer(g), idle(g), ...ids(g), ...claimOptions(g)],
  (g) => ["XAUTOCLAIM", key(g), group(g), consumer(g), idle(g), start(g), ...count(g)],
  (g) => ["XAUTOCLAIM", key(g), group(g), consumer(g), idle(g), "-", ...count(g), "JUSTID"],
  (g) => ["XINFO", "STREAM", key(g)],
  (g) => ["XINFO", "STREAM", key(g)],
  (g) => ["XINFO", "STREAM", key(g), "FULL", ...count(g)],
  (g) => ["XINFO", "GROUPS", key(g)],
  (g) => ["XINFO", "CONSUMERS", key(g), group(g)],
  (g) => ["XSETID", key(g), id(g)],
  (g) => ["XSETID", key(g), id(g), "ENTRIESADDED", smallCount(g), "MAXDELETEDID", id(g)],
  (g) => [g.word(["TYPE", "EXISTS", "DEL"]), g.oneIn(2) ? "t" : key(g)],
  (g) => ["OBJECT", "ENCODING", key(g)],
  (g) => ["SET", g.key(), g.text()],
  (g) => ["RENAME", key(g), g.word(["s", "t"])],
  (g) => ["COPY", key(g), g.word(["s", "t"]), "REPLACE"],
];

const policy = (g: RequestWords): string[] =>
  g.oneIn(6) ? [] : [g.word(["KEEPREF", "DELREF", "DELREF", "ACKED", "ACKED"])];

function countedIds(g: RequestWords): string[] {
  const named = g.several(5, () =>
    g.oneIn(3) ? id(g) : `${g.word(["9", "12", "20"])}-${number(g, 4)}`,
  );
  return ["IDS", g.oneIn(20) ? g.integer() : String(named.length), ...named];
}

/** Adds the commands and options of Redis 8 whose results do not depend on a clock. */
export const REDIS_8_STREAM_REQUESTS: readonly Maker[] = [
  ...STREAM_REQUESTS,
  ...Array.from<Maker>({ length: 8 }).fill((g) => ["XADD", "s", "20-*", ...content(g)]),
  (g) => ["XADD", key(g), ...policy(g), ...trim(g), newId(g), ...content(g)],
  (g) => ["XTRIM", key(g), ...trim(g), ...policy(g)],
  (g) => ["XTRIM", key(g), ...policy(g), ...trim(g)],
  (g) => ["XDELEX", key(g), ...policy(g), ...countedIds(g)],
  (g) => ["XACKDEL", key(g), group(g), ...policy(g), ...countedIds(g)],
  (g) => ["XACKDEL", key(g), group(g), ...countedIds(g), ...policy(g)],
  (g) => ["XCFGSET", key(g), g.word(["IDMP-DURATION", "IDMP-MAXSIZE"]), smallCount(g)],
];

function claimOptions(g: RequestWords): string[] {
  const options: string[] = [];
  if (g.oneIn(3)) options.push("FORCE");
  if (g.oneIn(3)) options.push("JUSTID");
  if (g.oneIn(3)) options.push("IDLE", g.word(["1000000", "1000000", "x", "-1"]));
  if (g.oneIn(5)) options.push("RETRYCOUNT", smallCount(g));
  if (g.oneIn(6)) options.push("LASTID", id(g));
  if (g.oneIn(20)) options.push("TIME", g.word(["0", "x", "1"]));
  return options;
}
