/** GEORADIUS and GEORADIUSBYMEMBER, with their read-only forms. */
import { arg, block, KEY, keyAt, oneOf, optional, read, word, write } from "../builders.ts";
import type { CommandArgument, ReadCommand, WriteCommand } from "../command.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { runGeoSearch } from "./search.ts";

const STORE_ARGUMENT: CommandArgument = optional(
  oneOf(
    "store",
    { ...arg("storekey", "key", "STORE"), displayText: "key", keySpecIndex: 1 },
    { ...arg("storedistkey", "key", "STOREDIST"), displayText: "key", keySpecIndex: 2 },
  ),
);

const HISTORY = [
  ["6.2.0", "Added the `ANY` option for `COUNT`."],
  ["7.0.0", "Units can be in upper case."],
] as const;

const GEORADIUS_FORM: SearchForm = { kind: "radius", mayStore: true };

/** GEORADIUS key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadius: WriteCommand = write("georadius", "geo", {
  summary: "Finds members within a distance from a point, and can store them",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.0",
  arity: -6,
  flags: ["write", "denyoom", "movablekeys"],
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
    arg("longitude", "double"),
    arg("latitude", "double"),
    arg("radius", "double"),
    oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
    optional(word("WITHCOORD")),
    optional(word("WITHDIST")),
    optional(word("WITHHASH")),
    optional(
      block("count-block", arg("count", "integer", "COUNT"), {
        ...optional(word("ANY")),
        since: "6.2.0",
      }),
    ),
    optional(oneOf("order", word("ASC"), word("DESC"))),
    STORE_ARGUMENT,
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
  grows: "byCopies",
  history: HISTORY,
  cost: searchCost(GEORADIUS_FORM),
  run: (context) => runGeoSearch(context, GEORADIUS_FORM, context),
});

const GEORADIUS_RO_FORM: SearchForm = { kind: "radius", mayStore: false };

/** GEORADIUS_RO key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusRo: ReadCommand = read("georadius_ro", "geo", {
  summary: "Finds members within a distance from a point",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  arity: -6,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("longitude", "double"),
    arg("latitude", "double"),
    arg("radius", "double"),
    oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
    optional(word("WITHCOORD")),
    optional(word("WITHDIST")),
    optional(word("WITHHASH")),
    optional(
      block("count-block", arg("count", "integer", "COUNT"), {
        ...optional(word("ANY")),
        since: "6.2.0",
      }),
    ),
    optional(oneOf("order", word("ASC"), word("DESC"))),
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` argument",
  history: HISTORY,
  cost: searchCost(GEORADIUS_RO_FORM),
  run: (context) => runGeoSearch(context, GEORADIUS_RO_FORM),
});

const GEORADIUSBYMEMBER_FORM: SearchForm = { kind: "radiusbymember", mayStore: true };

/** GEORADIUSBYMEMBER key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadiusbymember: WriteCommand = write("georadiusbymember", "geo", {
  summary: "Finds members within a distance from another member, and can store them",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.0",
  arity: -5,
  flags: ["write", "denyoom", "movablekeys"],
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
    arg("member", "string"),
    arg("radius", "double"),
    oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
    optional(word("WITHCOORD")),
    optional(word("WITHDIST")),
    optional(word("WITHHASH")),
    optional(block("count-block", arg("count", "integer", "COUNT"), optional(word("ANY")))),
    optional(oneOf("order", word("ASC"), word("DESC"))),
    STORE_ARGUMENT,
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
  grows: "byCopies",
  history: HISTORY,
  cost: searchCost(GEORADIUSBYMEMBER_FORM),
  run: (context) => runGeoSearch(context, GEORADIUSBYMEMBER_FORM, context),
});

const GEORADIUSBYMEMBER_RO_FORM: SearchForm = { kind: "radiusbymember", mayStore: false };

/** GEORADIUSBYMEMBER_RO key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusbymemberRo: ReadCommand = read("georadiusbymember_ro", "geo", {
  summary: "Finds members within a distance from another member",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  arity: -5,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("member", "string"),
    arg("radius", "double"),
    oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
    optional(word("WITHCOORD")),
    optional(word("WITHDIST")),
    optional(word("WITHHASH")),
    optional(block("count-block", arg("count", "integer", "COUNT"), optional(word("ANY")))),
    optional(oneOf("order", word("ASC"), word("DESC"))),
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
  history: HISTORY,
  cost: searchCost(GEORADIUSBYMEMBER_RO_FORM),
  run: (context) => runGeoSearch(context, GEORADIUSBYMEMBER_RO_FORM),
});
