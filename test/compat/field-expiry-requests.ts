/** Random requests for hash field expiry (Redis 7.4), mixed with other hash requests. */
import type { Maker, RequestWords } from "./request-words.ts";

const FIELDS = ["a", "b", "c", "d", "count"];
const SETTERS = ["HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT"];

function named(g: RequestWords): string[] {
  const fields = g.several(4, () => g.word(FIELDS));
  const count = g.oneIn(30) ? g.integer() : String(fields.length);
  return [g.oneIn(60) ? "FIELD" : g.word(["FIELDS"]), count, ...fields];
}

function expire(g: RequestWords): string[] {
  const command = g.word(SETTERS);
  const unit = /^hp/i.test(command) ? "milliseconds" : "seconds";
  const time = g.moment(unit, /at$/i.test(command) ? "epoch" : "now");
  const condition = g.oneIn(3) ? [g.word(["NX", "XX", "GT", "LT"])] : [];
  return [command, g.key(), time, ...condition, ...named(g)];
}

export const FIELD_EXPIRY_REQUESTS: readonly Maker[] = [
  expire,
  expire,
  expire,
  (g) => [g.word(["HTTL", "HPTTL", "HEXPIRETIME", "HPEXPIRETIME"]), g.key(), ...named(g)],
  (g) => [g.word(["HTTL", "HPTTL", "HEXPIRETIME", "HPEXPIRETIME"]), g.key(), ...named(g)],
  (g) => ["HPERSIST", g.key(), ...named(g)],
  (g) => ["HSET", g.key(), ...g.several(4, () => [g.word(FIELDS), g.integer()]).flat()],
  (g) => ["HSET", g.key(), ...g.several(4, () => [g.word(FIELDS), g.text()]).flat()],
  (g) => ["HINCRBY", g.key(), g.word(FIELDS), "1"],
  (g) => ["HINCRBYFLOAT", g.key(), g.word(FIELDS), "1.5"],
  (g) => ["HSETNX", g.key(), g.word(FIELDS), g.text()],
  (g) => ["HDEL", g.key(), ...g.several(2, () => g.word(FIELDS))],
  (g) => [g.word(["HGETALL", "HKEYS", "HVALS", "HLEN"]), g.key()],
  (g) => ["HMGET", g.key(), ...g.several(4, () => g.word(FIELDS))],
  (g) => ["HSCAN", g.key(), "0", "COUNT", "1000"],
  (g) => [g.word(["DEL", "EXISTS", "TYPE"]), g.key()],
  (g) => ["RENAME", g.key(), g.key()],
  (g) => ["COPY", g.key(), g.key(), "REPLACE"],
];
