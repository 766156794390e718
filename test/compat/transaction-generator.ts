/** Generates requests of clients that share a few keys and use transactions, correctly and incorrectly. */
import type { Prng } from "./prng.ts";

const KEYS = ["a", "b", "c", "d"];
const VALUES = ["1", "2", "x"];
const DATABASES = ["0", "0", "1", "15"];

type Maker = (random: Prng) => string[];
const key = (random: Prng): string => random.pick(KEYS);
const value = (random: Prng): string => random.pick(VALUES);
const database = (random: Prng): string => random.pick(DATABASES);

const TRANSACTION_MAKERS: readonly Maker[] = [
  () => ["MULTI"],
  () => ["EXEC"],
  () => ["EXEC"],
  (random) => ["WATCH", key(random)],
  (random) => ["WATCH", key(random), key(random)],
];
const RARE_MAKERS: readonly Maker[] = [
  () => ["DISCARD"],
  () => ["UNWATCH"],
  () => ["RESET"],
  () => ["FLUSHALL"],
  () => ["GET"],
  () => ["NOSUCH", "x"],
  () => ["EXEC", "x"],
  () => ["CLIENT", "GETNAME"],
  () => ["FLUSHDB"],
  () => ["DBSIZE"],
  (random) => ["SELECT", database(random)],
  (random) => ["SELECT", database(random)],
  (random) => ["SELECT", random.pick(["16", "-1", "x"])],
  (random) => ["MOVE", key(random), database(random)],
  (random) => ["SWAPDB", database(random), database(random)],
  (random) => ["COPY", key(random), key(random), "DB", database(random)],
  (random) => [
    "EVAL",
    "redis.call('SELECT', ARGV[1]) return redis.call('INCR', KEYS[1])",
    "1",
    key(random),
    database(random),
  ],
];
const KEY_MAKERS: readonly Maker[] = [
  (random) => ["GET", key(random)],
  (random) => ["MGET", key(random), key(random)],
  (random) => ["EXISTS", key(random), key(random)],
  (random) => ["TYPE", key(random)],
  (random) => ["SET", key(random), value(random)],
  (random) => ["SET", key(random), value(random), random.pick(["NX", "XX", "GET", "KEEPTTL"])],
  (random) => ["MSET", key(random), value(random), key(random), value(random)],
  (random) => ["MSETNX", key(random), value(random), key(random), value(random)],
  (random) => ["DEL", key(random)],
  (random) => ["INCR", key(random)],
  (random) => ["APPEND", key(random), random.pick(["", "x"])],
  (random) => ["GETDEL", key(random)],
  (random) => ["EXPIRE", key(random), random.pick(["1000", "-1"])],
  (random) => ["PERSIST", key(random)],
  (random) => ["RENAME", key(random), key(random)],
  (random) => ["RENAMENX", key(random), key(random)],
  (random) => ["COPY", key(random), key(random), ...random.pick([[], ["REPLACE"]])],
  (random) => ["RPUSH", key(random), value(random)],
  (random) => ["LPOP", key(random)],
  (random) => ["LREM", key(random), "0", value(random)],
  (random) => ["LMOVE", key(random), key(random), "LEFT", "RIGHT"],
  (random) => ["SADD", key(random), value(random)],
  (random) => ["SREM", key(random), value(random)],
  (random) => ["SMOVE", key(random), key(random), value(random)],
  (random) => ["SINTERSTORE", key(random), key(random), key(random)],
  (random) => ["HSET", key(random), "f", value(random)],
  (random) => ["HDEL", key(random), "f"],
  (random) => ["ZADD", key(random), "1", value(random)],
  (random) => ["ZREM", key(random), value(random)],
  (random) => ["ZPOPMIN", key(random)],
  (random) => ["SETBIT", key(random), "1", random.pick(["0", "1"])],
  (random) => ["PFADD", key(random), value(random)],
  (random) => ["LTRIM", key(random), "0", "0"],
  (random) => ["SORT", key(random), "ALPHA", "STORE", key(random)],
];

export function nextRequest(random: Prng): string[] {
  if (random.oneIn(8)) return random.pick(RARE_MAKERS)(random);
  return random.pick(random.oneIn(2) ? TRANSACTION_MAKERS : KEY_MAKERS)(random);
}
