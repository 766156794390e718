/** Sample data for collections: each type in both encodings, strings changed in place, and cluster-wide settings. */
import type { Redis } from "ioredis";
import { FAR_MS, SOON_MS } from "./moments.ts";

/** With these settings, a few dozen elements need the large encoding. */
export const AGREED_SETTINGS: Readonly<Record<string, string>> = {
  "hash-max-listpack-entries": "16",
  "hash-max-listpack-value": "40",
  "set-max-intset-entries": "32",
  "zset-max-listpack-entries": "16",
  "list-max-listpack-size": "-1",
  "stream-node-max-entries": "10",
  "maxmemory-policy": "allkeys-lfu",
};

type Command = readonly [name: string, ...words: string[]];

const ELEMENTS = Array.from(
  { length: 60 },
  (_, at) => `element ${at} of a collection that is large`,
);
/** Too long for a packed set. */
const LONG = "long ".repeat(20);
const BYTES = "\0\r\n\u007f";

const STRINGS: readonly Command[] = [
  ["SET", "changed", "a value"],
  ["SETRANGE", "changed", "2", "VALUE"],
  ["SETBIT", "bits", "100", "1"],
  ["PFADD", "visitors", "one", "two", "three"],
];

const LISTS: readonly Command[] = [
  ["RPUSH", "list:small", "one", "", BYTES, "1234567890"],
  ["RPUSH", "list:large", ...ELEMENTS],
];

const SETS: readonly Command[] = [
  ["SADD", "set:integers", "-5", "0", "9007199254740993"],
  ["SADD", "set:many-integers", ...ELEMENTS.map((_, at) => `${at * at * at}`)],
  ["SADD", "set:small", "one", "", BYTES],
  ["SADD", "set:large", ...ELEMENTS, LONG],
];

const HASHES: readonly Command[] = [
  ["HSET", "hash:small", "field", "value", "", BYTES, "number", "41"],
  ["HSET", "hash:large", ...ELEMENTS.flatMap((element, at) => [element, `${at}`])],
  ["HSET", "hash:expiring", "stays", "1", "far", "2", "moved", "3", "persists", "4", "soon", "5"],
  ["HPEXPIREAT", "hash:expiring", `${FAR_MS}`, "FIELDS", "3", "far", "moved", "persists"],
  ["HPEXPIRE", "hash:expiring", `${SOON_MS}`, "FIELDS", "1", "soon"],
];

const SORTED_SETS: readonly Command[] = [
  ["ZADD", "zset:small", "-inf", "least", "0.1", "b", "0.1", "a", "1e300", BYTES],
  ["ZADD", "zset:large", ...ELEMENTS.flatMap((element, at) => [`${at / 7}`, element])],
  ["GEOADD", "places", "13.361389", "38.115556", "Palermo"],
];

const STREAMS: readonly Command[] = [
  ["XADD", "stream:small", "1-1", "field", "value"],
  ["XADD", "stream:stems", "1-1", "job", "job:1041", "state", "done", "by", "worker-7"],
  ["XADD", "stream:stems", "1-2", "job", "job:1042", "state", "17", "by", "nobody"],
  ...ELEMENTS.slice(0, 30).map((element, at): Command => {
    return ["XADD", "stream:large", `${at + 1}-0`, "element", element, "number", `${at}`];
  }),
  ["XGROUP", "CREATE", "stream:large", "readers", "0"],
  ["XREADGROUP", "GROUP", "readers", "first", "COUNT", "4", "STREAMS", "stream:large", ">"],
  ["XREADGROUP", "GROUP", "readers", "second", "COUNT", "3", "STREAMS", "stream:large", ">"],
];

/** Enough members that they are built a page at a time. */
const STORED: readonly Command[] = [
  ["SADD", "set:many", ...Array.from({ length: 140 }, (_, at) => `member ${at}`)],
  ["SUNIONSTORE", "set:stored", "set:many", "set:small"],
  ["ZUNIONSTORE", "zset:stored", "2", "zset:large", "set:many"],
];

/** Changes to both encodings of each type. SPOP removes the same members in every replay. */
const CHANGES: readonly Command[] = [
  ["CONFIG", "SET", "hash-max-listpack-value", "48"],
  ["APPEND", "changed", "!"],
  ["SETBIT", "bits", "7", "1"],
  ["PFADD", "visitors", "four"],
  ["LPUSH", "list:small", "zero"],
  ["LREM", "list:large", "1", ELEMENTS[30]],
  ["LPOP", "list:large", "2"],
  ["SREM", "set:integers", "0"],
  ["SPOP", "set:many-integers", "3"],
  ["SADD", "set:small", "two"],
  ["SPOP", "set:large", "3"],
  ["HINCRBY", "hash:small", "number", "1"],
  ["HDEL", "hash:large", ELEMENTS[7]],
  ["HPEXPIREAT", "hash:expiring", `${FAR_MS + 1}`, "FIELDS", "1", "moved"],
  ["HPERSIST", "hash:expiring", "FIELDS", "1", "persists"],
  ["ZINCRBY", "zset:small", "2", "a"],
  ["ZREMRANGEBYRANK", "zset:large", "10", "12"],
  ["SPOP", "set:stored", "3"],
  ["ZRANGESTORE", "zset:stored-again", "zset:stored", "5", "-5"],
  ["ZINCRBY", "zset:stored-again", "2", "member 7"],
  ["XACK", "stream:large", "readers", "2-0"],
  ["XCLAIM", "stream:large", "readers", "second", "0", "1-0"],
  ["XDEL", "stream:large", "3-0"],
  ["XTRIM", "stream:large", "MINID", "2"],
  ["RENAME", "list:large", "list:renamed"],
];

export async function writeCollections(client: Redis): Promise<void> {
  for (const [name, value] of Object.entries(AGREED_SETTINGS)) {
    await client.config("SET", name, value);
  }
  const all = [...STRINGS, ...LISTS, ...SETS, ...HASHES, ...SORTED_SETS, ...STREAMS, ...STORED];
  for (const [name, ...words] of all) await client.call(name, ...words);
}

/** Changes the data after the snapshot. */
export async function changeCollections(client: Redis): Promise<void> {
  for (const [name, ...words] of CHANGES) await client.call(name, ...words);
}
