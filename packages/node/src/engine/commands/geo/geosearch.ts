/** GEOSEARCH and GEOSEARCHSTORE. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { searchCost } from "./costs.ts";
import type { SearchForm } from "./search-request.ts";
import { searchPlaces } from "./search.ts";

const GEOSEARCH_FORM: SearchForm = { kind: "search", mayStore: false };

/** GEOSEARCH key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH] */
export const geosearch: ReadCommand = {
  kind: "read",
  name: "geosearch",
  summary: "Finds members inside a circle or a box",
  complexity: "O(N+log(M)) for N members in the grid cells around the shape and M inside it",
  since: "6.2.0",
  group: "geo",
  arity: -7,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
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
    { name: "withcoord", type: "pure-token", token: "WITHCOORD", flags: ["optional"] },
    { name: "withdist", type: "pure-token", token: "WITHDIST", flags: ["optional"] },
    { name: "withhash", type: "pure-token", token: "WITHHASH", flags: ["optional"] },
  ],
  history: [["7.0.0", "Units can be in upper case."]],
  cost: searchCost(GEOSEARCH_FORM),
  run: (context) => searchPlaces(context, GEOSEARCH_FORM),
};

const GEOSEARCHSTORE_FORM: SearchForm = { kind: "searchstore", mayStore: true };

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
  cost: searchCost(GEOSEARCHSTORE_FORM),
  run: (context) => searchPlaces(context, GEOSEARCHSTORE_FORM, context),
};
