/**
 * Fire-and-forget writes to collections of every type, which grow, empty, rename, copy and expire them. They are
 * checked by the final comparison of states, which includes nodes restored from snapshots.
 */
import type { Prng } from "./prng.ts";

const TYPES = ["list", "hash", "set", "sorted", "stream"] as const;
type Type = (typeof TYPES)[number];

/** Occasionally exceeds the limit of the packed encoding. */
const MANY_MAX = 150;
const FEW_MAX = 8;

export function collectionNoise(prng: Prng): string[] {
  const type = prng.pick(TYPES);
  const key = keyOf(type, prng);
  const kind = prng.between(0, 12);
  if (kind === 0) return ["DEL", key];
  if (kind === 1) return ["PEXPIRE", key, String(prng.between(1, 3000))];
  if (kind === 2) return ["RENAME", key, keyOf(type, prng)];
  if (kind === 3) return ["COPY", key, keyOf(type, prng), "REPLACE"];
  if (kind === 4) return ["SORT", keyOf("list", prng), "ALPHA", "STORE", keyOf("list", prng)];
  return MAKERS[type](key, prng);
}

const MAKERS: Readonly<Record<Type, (key: string, prng: Prng) => string[]>> = {
  list: (key, prng) =>
    prng.pick([
      () => ["RPUSH", key, ...words(prng)],
      () => ["LPUSH", key, ...words(prng)],
      () => ["LINSERT", key, "BEFORE", word(prng), word(prng)],
      () => ["LREM", key, String(prng.between(-2, 3)), word(prng)],
      () => ["LSET", key, String(prng.between(-5, 5)), "x".repeat(prng.between(0, 600))],
      () => ["LMOVE", key, keyOf("list", prng), "LEFT", "RIGHT"],
      () => ["RPOP", key, String(prng.between(0, 40))],
      () => ["LTRIM", key, "1", "-2"],
    ])(),
  hash: (key, prng) =>
    prng.pick([
      () => ["HSET", key, ...words(prng).flatMap((field) => [field, word(prng)])],
      () => ["HSET", key, word(prng), "x".repeat(prng.between(0, 100))],
      () => ["HDEL", key, ...words(prng)],
      () => ["HINCRBYFLOAT", key, "sum", "0.1"],
    ])(),
  set: (key, prng) =>
    prng.pick([
      () => ["SADD", key, ...words(prng)],
      () => ["SADD", key, ...words(prng).map((text) => `m${text}`)],
      () => ["SPOP", key, String(prng.between(0, 30))],
      () => ["SMOVE", key, keyOf("set", prng), word(prng)],
      () => ["SUNIONSTORE", key, keyOf("set", prng), keyOf("set", prng)],
    ])(),
  sorted: (key, prng) =>
    prng.pick([
      () => ["ZADD", key, ...words(prng).flatMap((member) => [word(prng), member])],
      () => ["ZINCRBY", key, "0.5", word(prng)],
      () => ["ZPOPMIN", key, String(prng.between(0, 30))],
      () => ["ZREMRANGEBYRANK", key, "2", String(prng.between(0, 40))],
      () => ["ZUNIONSTORE", key, "2", keyOf("sorted", prng), keyOf("set", prng)],
    ])(),
  stream: (key, prng) =>
    prng.pick([
      () => ["XADD", key, "*", ...words(prng).flatMap((field) => [field, word(prng)])],
      () => ["XADD", key, "MAXLEN", "20", "*", "f", word(prng)],
      () => ["XGROUP", "CREATE", key, "group", "0", "MKSTREAM"],
      () => ["XREADGROUP", "GROUP", "group", word(prng), "COUNT", "3", "STREAMS", key, ">"],
      () => ["XAUTOCLAIM", key, "group", word(prng), "0", "0", "COUNT", "2"],
    ])(),
};

function keyOf(type: Type, prng: Prng): string {
  return `${type}${prng.between(0, 3)}`;
}

function word(prng: Prng): string {
  return String(prng.between(0, 400));
}

function words(prng: Prng): string[] {
  const most = prng.chance(0.1) ? MANY_MAX : FEW_MAX;
  return Array.from({ length: prng.between(1, most) }, () => word(prng));
}
