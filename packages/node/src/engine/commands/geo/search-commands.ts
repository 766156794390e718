/** GEOSEARCH, GEORADIUS and their variants. */
import {
  after,
  arg,
  block,
  KEY,
  keyAfter,
  keyArg,
  keyAt,
  oneOf,
  optional,
  read,
  word,
  write,
  type SharedFacts,
} from "../builders.ts";
import type { CommandArgument, ReadCommand, WriteCommand, KeySpec } from "../command.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { runGeoSearch } from "./search.ts";

const UNIT = oneOf("unit", word("M"), word("KM"), word("FT"), word("MI"));
const COORDINATES = [arg("longitude", "double"), arg("latitude", "double")];
const DETAILS = ["WITHCOORD", "WITHDIST", "WITHHASH"].map((token) => optional(word(token)));
const ORDER = optional(oneOf("order", word("ASC"), word("DESC")));
const ANY = optional(word("ANY"));

function countOption(any: CommandArgument): CommandArgument {
  return optional(block("count-block", arg("count", "integer", "COUNT"), any));
}

function radiusArguments(any: CommandArgument): CommandArgument[] {
  return [arg("radius", "double"), UNIT, ...DETAILS, countOption(any), ORDER];
}

const AROUND_POINT = [KEY, ...COORDINATES, ...radiusArguments({ ...ANY, since: "6.2.0" })];
const AROUND_MEMBER = [KEY, arg("member", "string"), ...radiusArguments(ANY)];

function storingKeys(optionsAt: number): KeySpec[] {
  const targets = ["STORE", "STOREDIST"].map((token) => keyAfter(token, optionsAt, "OW", "update"));
  return [keyAt(1, "RO", "access"), ...targets];
}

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

const RADIUS = {
  group: "geo",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.0",
  flags: ["denyoom", "movablekeys"],
  deprecatedSince: "6.2.0",
  grows: "byCopies",
  history: HISTORY,
} satisfies SharedFacts;

/** GEORADIUS key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadius: WriteCommand = write("georadius", RADIUS, {
  summary: "Finds members within a distance from a point, and can store them",
  keySpecs: storingKeys(6),
  arguments: [...AROUND_POINT, STORE_ARGUMENT],
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
  ...storing("radius"),
});

/** GEORADIUS_RO key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusRo: ReadCommand = read("georadius_ro", "geo", {
  summary: "Finds members within a distance from a point",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  arguments: AROUND_POINT,
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` argument",
  history: HISTORY,
  ...reading("radius"),
});

/** GEORADIUSBYMEMBER key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key] */
export const georadiusbymember: WriteCommand = write("georadiusbymember", RADIUS, {
  summary: "Finds members within a distance from another member, and can store them",
  keySpecs: storingKeys(5),
  arguments: [...AROUND_MEMBER, STORE_ARGUMENT],
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
  ...storing("radiusbymember"),
});

/** GEORADIUSBYMEMBER_RO key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC] */
export const georadiusbymemberRo: ReadCommand = read("georadiusbymember_ro", "geo", {
  summary: "Finds members within a distance from another member",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  arguments: AROUND_MEMBER,
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
  history: HISTORY,
  ...reading("radiusbymember"),
});

const SEARCH_ARGUMENTS = [
  oneOf(
    "from",
    arg("member", "string", "FROMMEMBER"),
    after("FROMLONLAT", block("fromlonlat", ...COORDINATES)),
  ),
  oneOf(
    "by",
    block("circle", arg("radius", "double", "BYRADIUS"), UNIT),
    block("box", arg("width", "double", "BYBOX"), arg("height", "double"), UNIT),
  ),
  ORDER,
  countOption(ANY),
];

/** GEOSEARCH key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH] */
export const geosearch: ReadCommand = read("geosearch", "geo", {
  summary: "Finds members inside a circle, a box or a polygon",
  differs: "also accepts `BYPOLYGON count longitude latitude ...` from Valkey",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  arguments: [KEY, ...SEARCH_ARGUMENTS, ...DETAILS],
  history: [["7.0.0", "Units can be in upper case."]],
  ...reading("search"),
});

/** GEOSEARCHSTORE destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [STOREDIST] */
export const geosearchstore: WriteCommand = write("geosearchstore", "geo", {
  summary: "Stores the members inside a circle, a box or a polygon",
  differs:
    "also accepts `BYPOLYGON` from Valkey, whose stored distances can differ in the last three digits; otherwise about one stored distance in a thousand differs in the last of its 17 digits",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  arguments: [
    keyArg("destination", 0),
    keyArg("source", 1),
    ...SEARCH_ARGUMENTS,
    optional(word("STOREDIST")),
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  grows: "byCopies",
  ...storing("searchstore"),
});

function reading(kind: SearchForm["kind"]): Pick<ReadCommand, "cost" | "run"> {
  const form = { kind, mayStore: false };
  return { cost: searchCost(form), run: (context) => runGeoSearch(context, form) };
}

function storing(kind: SearchForm["kind"]): Pick<WriteCommand, "cost" | "run"> {
  const form = { kind, mayStore: true };
  return { cost: searchCost(form), run: (context) => runGeoSearch(context, form, context) };
}
