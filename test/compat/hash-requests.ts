/** Random hash requests. There are few fields, so that requests collide, and some force the hash table encoding. */
import type { Maker, RequestWords } from "./request-words.ts";

const FIELDS = ["a", "b", "c", "count", "", "\x00\xff", "f".repeat(64), "1"];
/** One byte over the limit of a packed hash. */
const LONG = "long".repeat(16) + "!";

const field = (g: RequestWords): string => (g.oneIn(40) ? LONG : g.word(FIELDS));
const value = (g: RequestWords): string => (g.oneIn(60) ? LONG : g.text());
const fields = (g: RequestWords): string[] => g.several(4, () => field(g));
const pairs = (g: RequestWords): string[] => g.several(4, () => [field(g), value(g)]).flat();

export const HASH_REQUESTS: readonly Maker[] = [
  (g) => ["HSET", g.key(), ...pairs(g)],
  (g) => ["HSET", g.key(), ...pairs(g)],
  (g) => ["HSET", g.key(), field(g), g.integer()],
  (g) => ["HMSET", g.key(), ...pairs(g)],
  (g) => ["HSETNX", g.key(), field(g), value(g)],
  (g) => ["HGET", g.key(), field(g)],
  (g) => ["HMGET", g.key(), ...fields(g)],
  (g) => [g.word(["HGETALL", "HKEYS", "HVALS", "HLEN"]), g.key()],
  (g) => [g.word(["HEXISTS", "HSTRLEN"]), g.key(), field(g)],
  (g) => ["HDEL", g.key(), ...fields(g)],
  (g) => ["HDEL", g.key(), ...fields(g)],
  (g) => ["HINCRBY", g.key(), field(g), g.integer()],
  (g) => ["HINCRBYFLOAT", g.key(), field(g), g.float()],
  (g) => ["HRANDFIELD", g.key()],
  (g) => ["HRANDFIELD", g.key(), g.word(["1000", "0", "x", "-9223372036854775808"])],
  (g) => ["HRANDFIELD", g.key(), "1000", g.word(["WITHVALUES", "WITHVALUES", "NONSENSE"])],
  (g) => ["HSCAN", g.key(), "0", "COUNT", "1000", ...g.options(["MATCH", "COUNT"], 1)],
  (g) => ["HSCAN", g.key(), g.word(["0", "x", "-0"]), "MATCH", g.pattern(), "COUNT", "1000"],
  (g) => ["OBJECT", "ENCODING", g.key()],
  (g) => ["TYPE", g.key()],
  (g) => [g.word(["DEL", "EXISTS"]), g.key()],
  (g) => ["SET", g.key(), g.text()],
  (g) => ["RENAME", g.key(), g.key()],
  (g) => ["COPY", g.key(), g.key(), "REPLACE"],
];
