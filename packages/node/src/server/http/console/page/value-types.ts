/** How each type of value is paged and changed. Every page has a bounded size, however large the value is. */
import { literalPattern } from "./bytes-text.ts";
import { itemsOf, pairsOf, textOf, type Command, type Reply } from "./data-api.ts";
import { randomId } from "./node-api.ts";

/** The first cell of a row identifies its element, and is the `id` of the functions below. */
export interface Collection {
  columns: string[];
  /** The command that counts the elements. */
  length: string;
  /** The position of the first page. */
  first: string;
  page: (key: string, at: string) => Command;
  /** Narrows the page at `at` to its row `index`, of whose `id` only the beginning may be known. */
  find: (key: string, row: { id: string; at: string; index: number }) => Command;
  rows: (reply: Reply, at: string) => { rows: Reply[][]; next: string | null };
  /** The commands for the further cells of a row. */
  moreCells?: (key: string, id: string) => Command[];
  /** Returns the editable part of an element. */
  read?: (key: string, id: string) => Command;
  write?: (key: string, id: string, value: string) => Command;
  remove: (key: string, id: string) => Command[];
  /** An `id` is a position, which another element may have taken since. */
  isIndexed?: boolean;
  add?: { fields: string[]; command: (key: string, values: string[]) => Command };
}

/** The titles of two columns, and a command that replies with their cells. */
export type Summary = [columns: string[], name: string, ...options: string[]];

export const PAGE_ELEMENTS = 100;
const COUNT = String(PAGE_ELEMENTS);
/** A pattern may have 4,096 bytes, and escaping can double its length. */
const PATTERN_PREFIX_BYTES = 2000;

type Rows = Reply[][];
const nextIf = (rows: Rows, next: string) => ({
  rows,
  next: rows.length < PAGE_ELEMENTS ? null : next,
});
const plus = (at: string, count: number) => String(Number(at) + count);
const byIndex = (rows: Rows, at: string) => nextIf(rows, plus(at, rows.length));
const afterLast = (rows: Rows) => nextIf(rows, `(${textOf(rows.at(-1)?.[0])}`);
const singles = (items: Reply) => itemsOf(items).map((item) => [item]);
const info = (name: string): Summary => [["Property", "Value"], name];

function scanned(
  name: string,
  rowsOf: (items: Reply) => Rows,
): Pick<Collection, "first" | "page" | "find" | "rows"> {
  const page = (key: string, at: string) => [name, key, at, "COUNT", COUNT];
  return {
    first: "0",
    page,
    find: (key, { id, at }) => [
      ...page(key, at),
      "MATCH",
      `${literalPattern(id.slice(0, PATTERN_PREFIX_BYTES))}*`,
    ],
    rows(reply) {
      const [cursor, items] = itemsOf(reply);
      return { rows: rowsOf(items), next: cursor === "0" ? null : textOf(cursor) };
    },
  };
}

/** By the name in the reply of TYPE. */
export const TYPES: Record<
  string,
  { label: string; collection?: Collection; summaries?: Summary[] }
> = {
  string: { label: "string" },
  hash: {
    label: "hash",
    collection: {
      ...scanned("HSCAN", pairsOf),
      columns: ["Field", "Value"],
      length: "HLEN",
      read: (key, field) => ["HGET", key, field],
      // HSET would remove the field's expiry.
      write: (key, field, value) => ["HSETEX", key, "KEEPTTL", "FIELDS", "1", field, value],
      remove: (key, field) => [["HDEL", key, field]],
      add: { fields: ["Field", "Value"], command: (key, values) => ["HSETNX", key, ...values] },
    },
  },
  list: {
    label: "list",
    collection: {
      columns: ["Index", "Element"],
      length: "LLEN",
      first: "0",
      page: (key, at) => ["LRANGE", key, at, plus(at, PAGE_ELEMENTS - 1)],
      find: (key, { id }) => ["LRANGE", key, id, id],
      rows: (items, at) =>
        byIndex(
          itemsOf(items).map((item, index) => [plus(at, index), item]),
          at,
        ),
      isIndexed: true,
      read: (key, index) => ["LINDEX", key, index],
      write: (key, index, value) => ["LSET", key, index, value],
      // No command deletes by index, so the element is replaced with a unique one, which is then deleted.
      remove: (key, index) => {
        const marker = `deleted-${randomId()}`;
        return [
          ["LSET", key, index, marker],
          ["LREM", key, "1", marker],
        ];
      },
      add: { fields: ["Element"], command: (key, values) => ["RPUSH", key, ...values] },
    },
  },
  set: {
    label: "set",
    collection: {
      ...scanned("SSCAN", singles),
      columns: ["Member"],
      length: "SCARD",
      remove: (key, member) => [["SREM", key, member]],
      add: { fields: ["Member"], command: (key, values) => ["SADD", key, ...values] },
    },
  },
  zset: {
    label: "sorted set",
    collection: {
      columns: ["Member", "Score"],
      length: "ZCARD",
      first: "0",
      page: (key, at) => ["ZRANGE", key, at, plus(at, PAGE_ELEMENTS - 1), "WITHSCORES"],
      find: (key, { at, index }) => ["ZRANGE", key, plus(at, index), plus(at, index), "WITHSCORES"],
      rows: (items, at) => byIndex(pairsOf(items), at),
      read: (key, member) => ["ZSCORE", key, member],
      write: (key, member, score) => ["ZADD", key, "XX", score, member],
      remove: (key, member) => [["ZREM", key, member]],
      add: {
        fields: ["Member", "Score"],
        command: (key, [member, score]) => ["ZADD", key, "NX", score, member],
      },
    },
  },
  stream: {
    label: "stream",
    collection: {
      columns: ["ID", "Fields"],
      length: "XLEN",
      first: "+",
      page: (key, at) => ["XREVRANGE", key, at, "-", "COUNT", COUNT],
      find: (key, { id }) => ["XREVRANGE", key, id, id],
      rows: (entries) => afterLast(itemsOf(entries).map(itemsOf)),
      remove: (key, id) => [["XDEL", key, id]],
    },
  },
  "ReJSON-RL": { label: "JSON" },
  vectorset: {
    label: "vector set",
    summaries: [info("VINFO")],
    collection: {
      columns: ["Element", "Attributes", "Vector"],
      length: "VCARD",
      first: "-",
      page: (key, at) => ["VRANGE", key, at, "+", COUNT],
      find: (key, { id }) => ["VRANGE", key, `[${id}`, "+", "1"],
      rows: (items) => afterLast(singles(items)),
      moreCells: (key, name) => ["VGETATTR", "VEMB"].map((command) => [command, key, name]),
      read: (key, name) => ["VGETATTR", key, name],
      write: (key, name, attributes) => ["VSETATTR", key, name, attributes],
      remove: (key, name) => [["VREM", key, name]],
    },
  },
  "MBbloom--": { label: "Bloom filter", summaries: [info("BF.INFO")] },
  MBbloomCF: { label: "cuckoo filter", summaries: [info("CF.INFO")] },
  "CMSk-TYPE": { label: "count-min sketch", summaries: [info("CMS.INFO")] },
  "TopK-TYPE": {
    label: "top-k",
    summaries: [info("TOPK.INFO"), [["Item", "Count"], "TOPK.LIST", "WITHCOUNT"]],
  },
  "TDIS-TYPE": {
    label: "t-digest",
    summaries: [
      info("TDIGEST.INFO"),
      [["Quantile", "Value"], "TDIGEST.QUANTILE", "0", "0.25", "0.5", "0.75", "0.9", "0.99", "1"],
    ],
  },
};

export function typeLabel(type: string | null): string | null {
  return type && (TYPES[type]?.label ?? type);
}
