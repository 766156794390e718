/** How each type of value is paged and changed. Every page has a bounded size, however large the value is. */
import { pairsOf, startOf } from "./data-api.js";

/** @typedef {import("./data-api.js").Command} Command */

/**
 * The first cell of a row identifies its element, and is the `id` of the functions below.
 * @typedef {object} Collection
 * @property {readonly string[]} columns
 * @property {string} length the command that counts the elements
 * @property {string} first the first page's position
 * @property {(key: string, at: string) => Command} page
 * @property {(reply: any, at: string) => { rows: any[][], next: string | null }} rows
 * @property {(key: string, id: string) => Command[]} [moreCells] commands for the further cells of a row
 * @property {(key: string, id: string) => Command} [read] returns the editable part of an element
 * @property {(key: string, id: string, value: string) => Command} [write]
 * @property {(key: string, id: string) => Command[]} remove
 * @property {boolean} [isIndexed] an `id` is a position, which another element may have taken since
 * @property {{ fields: readonly string[], command: (key: string, values: readonly string[]) => Command }} [add]
 */

/**
 * @typedef {object} ValueType
 * @property {string} label
 * @property {Collection} [collection]
 * @property {(key: string) => Command[]} [summary] commands that reply with names and values
 */

export const PAGE_ELEMENTS = 100;
const COUNT = String(PAGE_ELEMENTS);
export const QUANTILES = ["0", "0.25", "0.5", "0.75", "0.9", "0.99", "1"];

/** @param {string} at */
const lastIndex = (at) => String(Number(at) + PAGE_ELEMENTS - 1);

/**
 * @param {any[][]} rows
 * @param {string} at
 */
const byIndex = (rows, at) => ({
  rows,
  next: rows.length < PAGE_ELEMENTS ? null : String(Number(at) + rows.length),
});

/** @param {any[][]} rows */
const afterLast = (rows) => ({
  rows,
  next: rows.length < PAGE_ELEMENTS ? null : `(${startOf(rows.at(-1)?.[0])}`,
});

/**
 * @param {string} cursor
 * @param {any[][]} rows
 */
const byCursor = (cursor, rows) => ({ rows, next: cursor === "0" ? null : cursor });

/** @param {any} items @returns {any[][]} */
const singles = (items) => startOf(items).map((/** @type {any} */ item) => [item]);

/** By the name in the reply of TYPE. @type {Readonly<Record<string, ValueType>>} */
export const TYPES = {
  string: { label: "string" },
  hash: {
    label: "hash",
    collection: {
      columns: ["Field", "Value"],
      length: "HLEN",
      first: "0",
      page: (key, at) => ["HSCAN", key, at, "COUNT", COUNT],
      rows: ([cursor, items]) => byCursor(cursor, pairsOf(items)),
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
      page: (key, at) => ["LRANGE", key, at, lastIndex(at)],
      rows: (items, at) =>
        byIndex(
          singles(items).map(([item], index) => [String(Number(at) + index), item]),
          at,
        ),
      isIndexed: true,
      read: (key, index) => ["LINDEX", key, index],
      write: (key, index, value) => ["LSET", key, index, value],
      // No command deletes by index, so the element is replaced with a unique one, which is then deleted.
      remove: (key, index) => {
        const marker = `deleted-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`;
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
      columns: ["Member"],
      length: "SCARD",
      first: "0",
      page: (key, at) => ["SSCAN", key, at, "COUNT", COUNT],
      rows: ([cursor, items]) => byCursor(cursor, singles(items)),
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
      page: (key, at) => ["ZRANGE", key, at, lastIndex(at), "WITHSCORES"],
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
      rows: (entries) => afterLast(startOf(entries).map(startOf)),
      remove: (key, id) => [["XDEL", key, id]],
    },
  },
  "ReJSON-RL": { label: "JSON" },
  vectorset: {
    label: "vector set",
    summary: (key) => [["VINFO", key]],
    collection: {
      columns: ["Element", "Attributes", "Vector"],
      length: "VCARD",
      first: "-",
      page: (key, at) => ["VRANGE", key, at, "+", COUNT],
      rows: (items) => afterLast(singles(items)),
      moreCells: (key, name) => [
        ["VGETATTR", key, name],
        ["VEMB", key, name],
      ],
      read: (key, name) => ["VGETATTR", key, name],
      write: (key, name, attributes) => ["VSETATTR", key, name, attributes],
      remove: (key, name) => [["VREM", key, name]],
    },
  },
  "MBbloom--": { label: "Bloom filter", summary: (key) => [["BF.INFO", key]] },
  MBbloomCF: { label: "cuckoo filter", summary: (key) => [["CF.INFO", key]] },
  "CMSk-TYPE": { label: "count-min sketch", summary: (key) => [["CMS.INFO", key]] },
  "TopK-TYPE": {
    label: "top-k",
    summary: (key) => [
      ["TOPK.INFO", key],
      ["TOPK.LIST", key, "WITHCOUNT"],
    ],
  },
  "TDIS-TYPE": {
    label: "t-digest",
    summary: (key) => [
      ["TDIGEST.INFO", key],
      ["TDIGEST.QUANTILE", key, ...QUANTILES],
    ],
  },
};
