/** Random geo requests. Some members are far apart, some are close, and many share a position. */
import type { Maker, RequestWords } from "./request-words.ts";

const KEYS = ["g", "g", "h", "text", "none"];
const SPOTS: readonly (readonly [longitude: string, latitude: string])[] = [
  ["10.7522", "59.9139"],
  ["10.75", "59.91"],
  ["10.7522", "59.95"],
  ["-0.1278", "51.5074"],
  ["179.9999", "0.5"],
  ["-179.9999", "0.4"],
  ["180", "85.05112878"],
  ["-180", "-85.05112878"],
  ["0", "0"],
  ["25.78", "71.17"],
  ["25.78", "-71.17"],
  ["-68.3", "-54.8"],
  ["15.6", "84.9"],
];
const NOT_SPOTS: readonly (readonly [string, string])[] = [
  ["181", "0"],
  ["0", "85.06"],
  ["x", "0"],
  ["0", "nan"],
  ["1e30", "-1e25"],
  ["inf", "0"],
];
const UNITS = ["m", "km", "km", "km", "FT", "mi"];
const LENGTHS = ["0", "1", "5", "100", "1000.5", "3000", "9000", "21000", "50000", "2.5e7"];

export const GEO_REQUESTS: readonly Maker[] = [
  (g) => ["GEOADD", key(g), ...g.several(5, () => [...spot(g), member(g)]).flat()],
  (g) => ["GEOADD", key(g), ...g.several(5, () => [...spot(g), member(g)]).flat()],
  (g) => ["GEOADD", key(g), ...g.several(60, () => [...spot(g), member(g)]).flat()],
  (g) => ["GEOADD", key(g), ...g.several(3, () => g.word(["NX", "XX", "CH"])), ...spot(g), "a"],
  (g) => ["GEODIST", key(g), member(g), member(g), ...(g.oneIn(3) ? [] : [unit(g)])],
  (g) => [g.word(["GEOPOS", "GEOHASH"]), key(g), member(g), member(g), member(g)],
  (g) => ["GEOSEARCH", key(g), ...center(g), ...shape(g), ...options(g)],
  (g) => ["GEOSEARCH", key(g), ...center(g), ...shape(g), ...options(g)],
  (g) => ["GEOSEARCH", key(g), ...center(g), ...shape(g), ...options(g)],
  (g) => ["GEOSEARCH", key(g), ...options(g), ...shape(g), ...center(g)],
  (g) => ["GEOSEARCHSTORE", "found", key(g), ...center(g), ...shape(g), ...counted(g)],
  (g) => ["GEOSEARCHSTORE", "far", key(g), ...center(g), ...shape(g), "STOREDIST"],
  (g) => ["ZRANGE", g.word(["found", "far"]), "0", "-1", "WITHSCORES"],
  (g) => [g.word(["GEORADIUS", "GEORADIUS_RO"]), key(g), ...spot(g), ...radius(g), ...options(g)],
  (g) => [
    g.word(["GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO"]),
    key(g),
    member(g),
    ...radius(g),
    ...options(g),
  ],
  (g) => ["GEORADIUS", key(g), ...spot(g), ...radius(g), g.word(["STORE", "STOREDIST"]), "found"],
  (g) => ["ZREM", key(g), member(g), member(g)],
  (g) => ["ZADD", "h", g.word(["-1", "1.5", "1e17", "inf", "-inf", "4503599627370496"]), "odd"],
  (g) => (g.oneIn(4) ? ["DEL", key(g)] : ["SET", "text", "v"]),
];

function key(g: RequestWords): string {
  return g.word(KEYS);
}

function member(g: RequestWords): string {
  return g.oneIn(3) ? g.word(["a", "b", "odd", ""]) : `m${g.below(60)}`;
}

function spot(g: RequestWords): readonly string[] {
  if (g.oneIn(60)) return NOT_SPOTS[g.below(NOT_SPOTS.length)];
  if (g.oneIn(2)) return SPOTS[g.below(SPOTS.length)];
  const isNear = g.oneIn(2);
  const longitude = isNear ? 10 + g.below(1000) / 1000 : g.below(360_000) / 1000 - 180;
  const latitude = isNear ? 59 + g.below(1000) / 1000 : g.below(170_000) / 1000 - 85;
  return [String(longitude), String(latitude)];
}

function unit(g: RequestWords): string {
  return g.oneIn(40) ? g.word(["yards", "", "k"]) : g.word(UNITS);
}

function length(g: RequestWords): string {
  return g.oneIn(60) ? g.word(["x", "-1", "nan", "inf"]) : g.word(LENGTHS);
}

function radius(g: RequestWords): string[] {
  return [length(g), unit(g)];
}

function center(g: RequestWords): string[] {
  if (g.oneIn(40)) return [];
  return g.oneIn(3) ? ["FROMMEMBER", member(g)] : ["FROMLONLAT", ...spot(g)];
}

function shape(g: RequestWords): string[] {
  if (g.oneIn(40)) return [];
  return g.oneIn(2) ? ["BYRADIUS", ...radius(g)] : ["BYBOX", length(g), ...radius(g)];
}

function counted(g: RequestWords): string[] {
  const order = g.oneIn(2) ? [g.word(["ASC", "DESC"])] : [];
  if (g.oneIn(2)) return order;
  const count = g.oneIn(20) ? g.word(["0", "-1", "x"]) : String(1 + g.below(30));
  return [...order, "COUNT", count, ...(g.oneIn(3) ? ["ANY"] : [])];
}

function options(g: RequestWords): string[] {
  const shown = ["WITHDIST", "WITHCOORD", "WITHHASH"].filter(() => g.oneIn(3));
  return [...shown, ...counted(g), ...(g.oneIn(40) ? ["ANY"] : [])];
}
