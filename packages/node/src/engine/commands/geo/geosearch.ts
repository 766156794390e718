/** GEOSEARCH and GEOSEARCHSTORE. */
import { arg, block, KEY, keyAt, oneOf, optional, read, word, write } from "../builders.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { runGeoSearch } from "./search.ts";

const GEOSEARCH_FORM: SearchForm = { kind: "search", mayStore: false };

/** GEOSEARCH key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH] */
export const geosearch: ReadCommand = read("geosearch", "geo", {
  summary: "Finds members inside a circle, a box or a polygon",
  differs: "also accepts `BYPOLYGON count longitude latitude ...` from Valkey",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  arity: -7,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    oneOf("from", arg("member", "string", "FROMMEMBER"), {
      ...block("fromlonlat", arg("longitude", "double"), arg("latitude", "double")),
      token: "FROMLONLAT",
    }),
    oneOf(
      "by",
      block(
        "circle",
        arg("radius", "double", "BYRADIUS"),
        oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
      ),
      block(
        "box",
        arg("width", "double", "BYBOX"),
        arg("height", "double"),
        oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
      ),
    ),
    optional(oneOf("order", word("ASC"), word("DESC"))),
    optional(block("count-block", arg("count", "integer", "COUNT"), optional(word("ANY")))),
    optional(word("WITHCOORD")),
    optional(word("WITHDIST")),
    optional(word("WITHHASH")),
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  cost: searchCost(GEOSEARCH_FORM),
  run: (context) => runGeoSearch(context, GEOSEARCH_FORM),
});

const GEOSEARCHSTORE_FORM: SearchForm = { kind: "searchstore", mayStore: true };

/** GEOSEARCHSTORE destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [STOREDIST] */
export const geosearchstore: WriteCommand = write("geosearchstore", "geo", {
  summary: "Stores the members inside a circle, a box or a polygon",
  differs:
    "also accepts `BYPOLYGON` from Valkey, whose stored distances can differ in the last three digits; otherwise about one stored distance in a thousand differs in the last of its 17 digits",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  arity: -8,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "source", type: "key", keySpecIndex: 1 },
    oneOf("from", arg("member", "string", "FROMMEMBER"), {
      ...block("fromlonlat", arg("longitude", "double"), arg("latitude", "double")),
      token: "FROMLONLAT",
    }),
    oneOf(
      "by",
      block(
        "circle",
        arg("radius", "double", "BYRADIUS"),
        oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
      ),
      block(
        "box",
        arg("width", "double", "BYBOX"),
        arg("height", "double"),
        oneOf("unit", word("M"), word("KM"), word("FT"), word("MI")),
      ),
    ),
    optional(oneOf("order", word("ASC"), word("DESC"))),
    optional(block("count-block", arg("count", "integer", "COUNT"), optional(word("ANY")))),
    optional(word("STOREDIST")),
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  grows: "byCopies",
  cost: searchCost(GEOSEARCHSTORE_FORM),
  run: (context) => runGeoSearch(context, GEOSEARCHSTORE_FORM, context),
});
