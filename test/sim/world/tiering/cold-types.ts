/** The types of value that can move to disk. The workload treats each as a sorted list of items. */
import type { SimReply } from "../edge/reply-reader.ts";
import { itemsOf, textOf } from "../growing-keys.ts";

type Words = readonly string[];

export interface ColdType {
  /** Items end in a semicolon. */
  readonly itemBytesMax: number;
  /** The workload deletes a value that has more items than this. */
  readonly itemsMax: number;
  /** Creates the key. It replaces an existing value, unless it is the same function as `add`. */
  create(key: string, items: Words): Words;
  add(key: string, items: Words): Words;
  /** Removes these items, which are the oldest. */
  remove?(key: string, items: Words): Words;
  read(key: string): Words;
  itemsIn(reply: SimReply): Words;
}

/**
 * PACKED collections stay in the packed encoding. SMALL ones have a few B+ tree pages, which move to disk together, and LARGE ones
 * have many.
 */
const PACKED = { itemBytesMax: 60, itemsMax: 60 };
const SMALL = { itemBytesMax: 200, itemsMax: 60 };
const LARGE = { itemBytesMax: 400, itemsMax: 200 };

type Collection = Pick<ColdType, "add" | "remove" | "read"> & Partial<Pick<ColdType, "itemsIn">>;

function texts(reply: SimReply): string[] {
  return itemsOf(reply).map(textOf);
}

const fieldOf = (item: string): string => item.slice(0, 6);
const pairsOf = (items: Words): Words => items.flatMap((item) => [fieldOf(item), item]);

const HASH: Collection = {
  add: (key, items) => ["HSET", key, ...pairsOf(items)],
  remove: (key, items) => ["HDEL", key, ...items.map(fieldOf)],
  read: (key) => ["HVALS", key],
};

const COLLECTIONS: readonly Collection[] = [
  HASH,
  // The fields have deadlines, which no run reaches.
  {
    ...HASH,
    add: (key, items) => [
      "HSETEX",
      key,
      "EX",
      "1000000",
      "FIELDS",
      `${items.length}`,
      ...pairsOf(items),
    ],
  },
  {
    add: (key, items) => ["RPUSH", key, ...items],
    remove: (key, items) => ["LPOP", key, `${items.length}`],
    read: (key) => ["LRANGE", key, "0", "-1"],
    itemsIn: texts,
  },
  {
    add: (key, items) => ["SADD", key, ...items],
    remove: (key, items) => ["SREM", key, ...items],
    read: (key) => ["SMEMBERS", key],
  },
  {
    add: (key, items) => ["ZADD", key, ...items.flatMap((item) => ["1", item])],
    remove: (key, items) => ["ZPOPMIN", key, `${items.length}`],
    read: (key) => ["ZRANGE", key, "0", "-1"],
    itemsIn: texts,
  },
  {
    add: (key, items) => ["XADD", key, "*", ...items.flatMap((item) => ["item", item])],
    read: (key) => ["XRANGE", key, "-", "+"],
    itemsIn: (reply) =>
      itemsOf(reply).flatMap((entry) => texts(itemsOf(entry)[1]).filter((_, at) => at % 2 === 1)),
  },
];

function ofSize(size: Pick<ColdType, "itemBytesMax" | "itemsMax">): ColdType[] {
  const itemsIn = (reply: SimReply): Words => texts(reply).toSorted();
  return COLLECTIONS.map((collection) => ({
    ...size,
    create: collection.add,
    itemsIn,
    ...collection,
  }));
}

const STRING: ColdType = {
  itemBytesMax: 400,
  itemsMax: 60,
  create: (key, items) => ["SET", key, items.join("")],
  add: (key, items) => ["APPEND", key, items.join("")],
  read: (key) => ["GET", key],
  itemsIn: (reply) => textOf(reply).match(/[^;]*;|[^;]+/g) ?? [],
};

const DOCUMENT: ColdType = {
  ...SMALL,
  create: (key, items) => ["JSON.SET", key, "$", JSON.stringify(items)],
  add: (key, items) => ["JSON.ARRAPPEND", key, "$", ...items.map((item) => JSON.stringify(item))],
  read: (key) => ["JSON.GET", key],
  itemsIn: (reply) => JSON.parse(textOf(reply) || "[]") as string[],
};

export const COLD_TYPES: readonly ColdType[] = [
  ...Array.from({ length: 6 }, () => STRING),
  DOCUMENT,
  DOCUMENT,
  ...ofSize(PACKED),
  ...ofSize(SMALL),
];

export const LARGE_TYPES: readonly ColdType[] = ofSize(LARGE);
