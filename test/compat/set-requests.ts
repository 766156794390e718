/** Random set requests. There are few members, many are integers, and some are too long for a packed set. */
import type { Maker, RequestWords } from "./request-words.ts";

const MEMBERS = ["a", "b", "c", "", "\x00\xff", "007", "m".repeat(64)];
const LONG = "long".repeat(16) + "!";

function member(g: RequestWords): string {
  if (g.oneIn(60)) return LONG;
  return g.oneIn(3) ? g.word(MEMBERS) : g.integer();
}
const members = (g: RequestWords): string[] => g.several(6, () => member(g));

export const SET_REQUESTS: readonly Maker[] = [
  (g) => ["SADD", g.key(), ...members(g)],
  (g) => ["SADD", g.key(), ...g.several(12, () => g.integer())],
  (g) => ["SADD", g.key(), ...g.several(12, () => g.integer())],
  (g) => ["SREM", g.key(), ...members(g)],
  (g) => ["SISMEMBER", g.key(), member(g)],
  (g) => ["SMISMEMBER", g.key(), ...members(g)],
  (g) => [g.word(["SMEMBERS", "SMEMBERS", "SCARD"]), g.key()],
  (g) => ["SMOVE", g.key(), g.key(), member(g)],
  (g) => [g.word(["SINTER", "SUNION", "SDIFF"]), ...g.keys()],
  (g) => [g.word(["SINTER", "SUNION", "SDIFF"]), ...g.keys()],
  (g) => [g.word(["SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"]), g.key(), ...g.keys()],
  (g) => ["SINTERCARD", g.word(["1", "2", "3", "0", "x"]), ...g.keys(), ...g.options(["LIMIT"], 1)],
  (g) => ["SRANDMEMBER", g.key()],
  (g) => ["SRANDMEMBER", g.key(), g.word(["1000", "0", "x", "-9223372036854775808"])],
  (g) => ["SPOP", g.key(), g.word(["1000", "0", "x", "-1"])],
  (g) => ["SSCAN", g.key(), "0", "COUNT", "1000", ...g.options(["MATCH", "COUNT"], 1)],
  (g) => ["SSCAN", g.key(), g.word(["0", "x", "-0"]), "MATCH", g.pattern(), "COUNT", "1000"],
  (g) => ["OBJECT", "ENCODING", g.key()],
  (g) => ["TYPE", g.key()],
  (g) => [g.word(["DEL", "EXISTS"]), g.key()],
  (g) => ["SET", g.key(), g.text()],
  (g) => ["RENAME", g.key(), g.key()],
  (g) => ["COPY", g.key(), g.key(), "REPLACE"],
];
