/** GEORADIUS and GEORADIUSBYMEMBER, with their read-only forms. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { searchPlaces } from "./search.ts";

const GEORADIUS_FORM: SearchForm = { kind: "radius", mayStore: true };

/** GEORADIUS key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadius: WriteCommand = {
  kind: "write",
  name: "georadius",
  summary: "Finds members within a distance from a point, and can store them",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.0",
  group: "geo",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "geo", "slow"],
  keySpecs: [
    keyAt(1, "RO", "access"),
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "keyword", keyword: "STORE", startFrom: 6 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "keyword", keyword: "STOREDIST", startFrom: 6 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    KEY,
    { name: "longitude", type: "double" },
    { name: "latitude", type: "double" },
    { name: "radius", type: "double" },
    {
      name: "unit",
      type: "oneof",
      arguments: [
        { name: "m", type: "pure-token", token: "M" },
        { name: "km", type: "pure-token", token: "KM" },
        { name: "ft", type: "pure-token", token: "FT" },
        { name: "mi", type: "pure-token", token: "MI" },
      ],
    },
    { name: "withcoord", type: "pure-token", token: "WITHCOORD", flags: ["optional"] },
    { name: "withdist", type: "pure-token", token: "WITHDIST", flags: ["optional"] },
    { name: "withhash", type: "pure-token", token: "WITHHASH", flags: ["optional"] },
    {
      name: "count",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer", token: "COUNT" },
        { name: "any", type: "pure-token", token: "ANY", since: "6.2.0", flags: ["optional"] },
      ],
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
    { name: "key", type: "key", keySpecIndex: 1, token: "STORE", flags: ["optional"] },
    { name: "key", type: "key", keySpecIndex: 2, token: "STOREDIST", flags: ["optional"] },
  ],
  history: [
    ["6.2.0", "Added the `ANY` option for `COUNT`."],
    ["7.0.0", "Units can be in upper case."],
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
  grows: "byCopies",
  cost: searchCost(GEORADIUS_FORM),
  run: (context) => searchPlaces(context, GEORADIUS_FORM, context),
};

const GEORADIUS_RO_FORM: SearchForm = { kind: "radius", mayStore: false };

/** GEORADIUS_RO key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusRo: ReadCommand = {
  kind: "read",
  name: "georadius_ro",
  summary: "Finds members within a distance from a point",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  group: "geo",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "longitude", type: "double" },
    { name: "latitude", type: "double" },
    { name: "radius", type: "double" },
    {
      name: "unit",
      type: "oneof",
      arguments: [
        { name: "m", type: "pure-token", token: "M" },
        { name: "km", type: "pure-token", token: "KM" },
        { name: "ft", type: "pure-token", token: "FT" },
        { name: "mi", type: "pure-token", token: "MI" },
      ],
    },
    { name: "withcoord", type: "pure-token", token: "WITHCOORD", flags: ["optional"] },
    { name: "withdist", type: "pure-token", token: "WITHDIST", flags: ["optional"] },
    { name: "withhash", type: "pure-token", token: "WITHHASH", flags: ["optional"] },
    {
      name: "count",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer", token: "COUNT" },
        { name: "any", type: "pure-token", token: "ANY", since: "6.2.0", flags: ["optional"] },
      ],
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
  ],
  history: [["6.2.0", "Added the `ANY` option for `COUNT`."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` argument",
  cost: searchCost(GEORADIUS_RO_FORM),
  run: (context) => searchPlaces(context, GEORADIUS_RO_FORM),
};

const GEORADIUSBYMEMBER_FORM: SearchForm = { kind: "radiusbymember", mayStore: true };

/** GEORADIUSBYMEMBER key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadiusbymember: WriteCommand = {
  kind: "write",
  name: "georadiusbymember",
  summary: "Finds members within a distance from another member, and can store them",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.0",
  group: "geo",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "geo", "slow"],
  keySpecs: [
    keyAt(1, "RO", "access"),
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "keyword", keyword: "STORE", startFrom: 5 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "keyword", keyword: "STOREDIST", startFrom: 5 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    KEY,
    { name: "member", type: "string" },
    { name: "radius", type: "double" },
    {
      name: "unit",
      type: "oneof",
      arguments: [
        { name: "m", type: "pure-token", token: "M" },
        { name: "km", type: "pure-token", token: "KM" },
        { name: "ft", type: "pure-token", token: "FT" },
        { name: "mi", type: "pure-token", token: "MI" },
      ],
    },
    { name: "withcoord", type: "pure-token", token: "WITHCOORD", flags: ["optional"] },
    { name: "withdist", type: "pure-token", token: "WITHDIST", flags: ["optional"] },
    { name: "withhash", type: "pure-token", token: "WITHHASH", flags: ["optional"] },
    {
      name: "count",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer", token: "COUNT" },
        { name: "any", type: "pure-token", token: "ANY", flags: ["optional"] },
      ],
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
    { name: "key", type: "key", keySpecIndex: 1, token: "STORE", flags: ["optional"] },
    { name: "key", type: "key", keySpecIndex: 2, token: "STOREDIST", flags: ["optional"] },
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
  grows: "byCopies",
  cost: searchCost(GEORADIUSBYMEMBER_FORM),
  run: (context) => searchPlaces(context, GEORADIUSBYMEMBER_FORM, context),
};

const GEORADIUSBYMEMBER_RO_FORM: SearchForm = { kind: "radiusbymember", mayStore: false };

/** GEORADIUSBYMEMBER_RO key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusbymemberRo: ReadCommand = {
  kind: "read",
  name: "georadiusbymember_ro",
  summary: "Finds members within a distance from another member",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  group: "geo",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "member", type: "string" },
    { name: "radius", type: "double" },
    {
      name: "unit",
      type: "oneof",
      arguments: [
        { name: "m", type: "pure-token", token: "M" },
        { name: "km", type: "pure-token", token: "KM" },
        { name: "ft", type: "pure-token", token: "FT" },
        { name: "mi", type: "pure-token", token: "MI" },
      ],
    },
    { name: "withcoord", type: "pure-token", token: "WITHCOORD", flags: ["optional"] },
    { name: "withdist", type: "pure-token", token: "WITHDIST", flags: ["optional"] },
    { name: "withhash", type: "pure-token", token: "WITHHASH", flags: ["optional"] },
    {
      name: "count",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer", token: "COUNT" },
        { name: "any", type: "pure-token", token: "ANY", flags: ["optional"] },
      ],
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
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
  cost: searchCost(GEORADIUSBYMEMBER_RO_FORM),
  run: (context) => searchPlaces(context, GEORADIUSBYMEMBER_RO_FORM),
};
