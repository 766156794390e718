/** GEOSEARCH, GEORADIUS and their variants. */
import { keyAfter, keyAt, read, write, type SharedFacts } from "../builders.ts";
import type { ReadCommand, WriteCommand, KeySpec } from "../command.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { runGeoSearch } from "./search.ts";

const UNIT = "<unit: M | KM | FT | MI>";
const COORDINATES = "longitude:double latitude:double";
const DETAILS = "[WITHCOORD] [WITHDIST] [WITHHASH]";
const ORDER = "[order: ASC | DESC]";
const COUNT = "[count-block: COUNT count:integer [ANY]]";
const AROUND_POINT =
  `key ${COORDINATES} radius:double ${UNIT} ${DETAILS} ` +
  `[count-block: COUNT count:integer [ANY]@6.2.0] ${ORDER}`;
const AROUND_MEMBER = `key member radius:double ${UNIT} ${DETAILS} ${COUNT} ${ORDER}`;

function storingKeys(optionsAt: number): KeySpec[] {
  const targets = ["STORE", "STOREDIST"].map((token) => keyAfter(token, optionsAt, "OW", "update"));
  return [keyAt(1, "RO", "access"), ...targets];
}

const STORE_ARGUMENT = "[store: STORE storekey(key):key | STOREDIST storedistkey(key):key]";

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

export const georadius: WriteCommand = write("georadius", RADIUS, {
  summary: "Finds members within a distance from a point, and can store them",
  keySpecs: storingKeys(6),
  syntax: `${AROUND_POINT} ${STORE_ARGUMENT}`,
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
  ...storing("radius"),
});

export const georadiusRo: ReadCommand = read("georadius_ro", "geo", {
  summary: "Finds members within a distance from a point",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  syntax: AROUND_POINT,
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` argument",
  history: HISTORY,
  ...reading("radius"),
});

export const georadiusbymember: WriteCommand = write("georadiusbymember", RADIUS, {
  summary: "Finds members within a distance from another member, and can store them",
  keySpecs: storingKeys(5),
  syntax: `${AROUND_MEMBER} ${STORE_ARGUMENT}`,
  replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
  ...storing("radiusbymember"),
});

export const georadiusbymemberRo: ReadCommand = read("georadiusbymember_ro", "geo", {
  summary: "Finds members within a distance from another member",
  complexity: "O(N+log(M)) for N members in the square around the circle and M in the index",
  since: "3.2.10",
  syntax: AROUND_MEMBER,
  deprecatedSince: "6.2.0",
  replacedBy: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
  history: HISTORY,
  ...reading("radiusbymember"),
});

const SEARCH_ARGUMENTS =
  `<from: FROMMEMBER member | FROMLONLAT <fromlonlat: ${COORDINATES}>> ` +
  `<by: <circle: BYRADIUS radius:double ${UNIT}> | <box: BYBOX width:double height:double ` +
  `${UNIT}>> ${ORDER} ${COUNT}`;

export const geosearch: ReadCommand = read("geosearch", "geo", {
  summary: "Finds members inside a circle, a box or a polygon",
  differs: "also accepts `BYPOLYGON count longitude latitude ...` from Valkey",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  syntax: `key ${SEARCH_ARGUMENTS} ${DETAILS}`,
  history: [["7.0.0", "Units can be in upper case."]],
  ...reading("search"),
});

export const geosearchstore: WriteCommand = write("geosearchstore", "geo", {
  summary: "Stores the members inside a circle, a box or a polygon",
  differs:
    "also accepts `BYPOLYGON` from Valkey, whose stored distances can differ in the last three digits; otherwise about one stored distance in a thousand differs in the last of its 17 digits",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  syntax: `destination:key source:key ${SEARCH_ARGUMENTS} [STOREDIST]`,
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
