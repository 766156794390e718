/** SORT and SORT_RO. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { sortCost } from "./costs.ts";
import { sortElements } from "./sort-elements.ts";
import { sortDestination, unnamedSortKeys } from "./sort-words.ts";

/** SORT key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] [STORE destination] */
export const sort: WriteCommand = {
  kind: "write",
  name: "sort",
  summary: "Sorts the elements of a list, set or sorted set, and can store the result",
  complexity: "O(N+M*log(M)) for N elements of which M are returned; O(N) without sorting",
  since: "1.0.0",
  group: "generic",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "set", "sortedset", "list", "slow", "dangerous"],
  keySpecs: [
    keyAt(1, "RO", "access"),
    {
      flags: ["RO", "access"],
      notes: "BY and GET: the keys are named by what the sorted elements hold",
      beginSearch: { kind: "unknown" },
      findKeys: { kind: "unknown" },
    },
    {
      flags: ["OW", "update"],
      notes: "STORE: the word can stand anywhere among the options",
      beginSearch: { kind: "unknown" },
      findKeys: { kind: "unknown" },
    },
  ],
  arguments: [
    KEY,
    { name: "pattern", type: "pattern", keySpecIndex: 1, token: "BY", flags: ["optional"] },
    {
      name: "offset_count",
      type: "block",
      token: "LIMIT",
      flags: ["optional"],
      arguments: [
        { name: "offset", type: "integer" },
        { name: "count", type: "integer" },
      ],
    },
    {
      name: "pattern",
      type: "pattern",
      keySpecIndex: 1,
      token: "GET",
      flags: ["optional", "multiple", "multiple_token"],
    },
    {
      name: "order",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "asc", type: "pure-token", token: "ASC" },
        { name: "desc", type: "pure-token", token: "DESC" },
      ],
    },
    { name: "sorting", type: "pure-token", token: "ALPHA", flags: ["optional"] },
    { name: "destination", type: "key", keySpecIndex: 2, token: "STORE", flags: ["optional"] },
  ],
  furtherKeysOf: sortDestination,
  unnamedKeysOf: unnamedSortKeys,
  grows: "byCopies",
  cost: sortCost,
  run: (context) => sortElements(context, context),
};

/** SORT_RO key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] */
export const sortRo: ReadCommand = {
  kind: "read",
  name: "sort_ro",
  summary: "Returns the sorted elements of a list, set or sorted set",
  complexity: "O(N+M*log(M)) for N elements of which M are returned; O(N) without sorting",
  since: "7.0.0",
  group: "generic",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "set", "sortedset", "list", "slow", "dangerous"],
  keySpecs: [
    keyAt(1, "RO", "access"),
    {
      flags: ["RO", "access"],
      notes: "BY and GET: the keys are named by what the sorted elements hold",
      beginSearch: { kind: "unknown" },
      findKeys: { kind: "unknown" },
    },
  ],
  arguments: [
    KEY,
    { name: "pattern", type: "pattern", keySpecIndex: 1, token: "BY", flags: ["optional"] },
    {
      name: "offset_count",
      type: "block",
      token: "LIMIT",
      flags: ["optional"],
      arguments: [
        { name: "offset", type: "integer" },
        { name: "count", type: "integer" },
      ],
    },
    {
      name: "pattern",
      type: "pattern",
      keySpecIndex: 1,
      token: "GET",
      flags: ["optional", "multiple", "multiple_token"],
    },
    {
      name: "order",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "asc", type: "pure-token", token: "ASC" },
        { name: "desc", type: "pure-token", token: "DESC" },
      ],
    },
    { name: "sorting", type: "pure-token", token: "ALPHA", flags: ["optional"] },
  ],
  unnamedKeysOf: unnamedSortKeys,
  cost: sortCost,
  run: (context) => sortElements(context, null),
};
