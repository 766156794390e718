import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { searchPlaces } from "./search.ts";
import type { SearchForm } from "./search-request.ts";
import { searchCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

const FORM: SearchForm = { kind: "radius", mayStore: false };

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
  cost: searchCost(FORM),
  run: (context) => searchPlaces(context, FORM),
};
