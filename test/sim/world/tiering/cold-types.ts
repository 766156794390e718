/** The types of value that can move to disk. The workload treats each as a sorted list of items. */
import type { SimReply } from "../edge/reply-reader.ts";
import { itemsOf, textOf } from "../growing-keys.ts";

type Words = readonly string[];

export interface ColdType {
  /** Items end in a semicolon, and fit the packed encodings unless `itemBytesMax` is larger. */
  readonly itemBytesMax: number;
  /** Creates the key. It replaces an existing value, unless it is the same function as `add`. */
  create(key: string, items: Words): Words;
  add(key: string, items: Words): Words;
  read(key: string): Words;
  itemsIn(reply: SimReply): Words;
}

const PACKED_BYTES_MAX = 60;

function texts(reply: SimReply): string[] {
  return itemsOf(reply).map(textOf);
}

function collection(add: ColdType["add"], read: ColdType["read"]): ColdType {
  const itemsIn = (reply: SimReply): Words => texts(reply).toSorted();
  return { itemBytesMax: PACKED_BYTES_MAX, create: add, add, read, itemsIn };
}

const STRING: ColdType = {
  itemBytesMax: 400,
  create: (key, items) => ["SET", key, items.join("")],
  add: (key, items) => ["APPEND", key, items.join("")],
  read: (key) => ["GET", key],
  itemsIn: (reply) => textOf(reply).match(/[^;]*;|[^;]+/g) ?? [],
};

const DOCUMENT: ColdType = {
  itemBytesMax: 200,
  create: (key, items) => ["JSON.SET", key, "$", JSON.stringify(items)],
  add: (key, items) => ["JSON.ARRAPPEND", key, "$", ...items.map((item) => JSON.stringify(item))],
  read: (key) => ["JSON.GET", key],
  itemsIn: (reply) => JSON.parse(textOf(reply) || "[]") as string[],
};

export const COLD_TYPES: readonly ColdType[] = [
  STRING,
  STRING,
  STRING,
  DOCUMENT,
  collection(
    (key, items) => ["RPUSH", key, ...items],
    (key) => ["LRANGE", key, "0", "-1"],
  ),
  collection(
    (key, items) => ["HSET", key, ...items.flatMap((item) => [item.slice(0, 6), item])],
    (key) => ["HVALS", key],
  ),
  collection(
    (key, items) => ["SADD", key, ...items],
    (key) => ["SMEMBERS", key],
  ),
  collection(
    (key, items) => ["ZADD", key, ...items.flatMap((item) => ["1", item])],
    (key) => ["ZRANGE", key, "0", "-1"],
  ),
];
