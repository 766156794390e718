import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { searchPlaces } from "./search.ts";
import type { SearchForm } from "./search-request.ts";
import { searchCost } from "./costs.ts";
import { keyAt } from "../key-specs.ts";

const FORM: SearchForm = { kind: "searchstore", mayStore: true };

/** GEOSEARCHSTORE destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [STOREDIST] */
export const geosearchstore: WriteCommand = {
  kind: "write",
  name: "geosearchstore",
  summary: "Stores the members inside a circle or a box",
  differs: "about one stored distance in a thousand differs in the last of its 17 digits",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  group: "geo",
  arity: -8,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "geo", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "source", type: "key", keySpecIndex: 1 },
    {
      name: "from",
      type: "oneof",
      arguments: [
        { name: "member", type: "string", token: "FROMMEMBER" },
        {
          name: "longitude_latitude",
          type: "block",
          token: "FROMLONLAT",
          arguments: [
            { name: "longitude", type: "double" },
            { name: "latitude", type: "double" },
          ],
        },
      ],
    },
    {
      name: "by",
      type: "oneof",
      arguments: [
        {
          name: "circle",
          type: "block",
          arguments: [
            { name: "radius", type: "double", token: "BYRADIUS" },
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
          ],
        },
        {
          name: "box",
          type: "block",
          arguments: [
            { name: "width", type: "double", token: "BYBOX" },
            { name: "height", type: "double" },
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
          ],
        },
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
    {
      name: "count",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer", token: "COUNT" },
        { name: "any", type: "pure-token", token: "ANY", flags: ["optional"] },
      ],
    },
    { name: "storedist", type: "pure-token", token: "STOREDIST", flags: ["optional"] },
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  grows: "byCopies",
  cost: searchCost(FORM),
  run: (context) => searchPlaces(context, FORM, context),
};
