/** Parses positions and units, and replies with positions. */
import type { Argv } from "../../resp/argv.ts";
import { formatFixed } from "../../resp/double.ts";
import { parseDouble } from "../arguments/double.ts";
import { NOT_A_FLOAT } from "../error-texts.ts";
import { LATITUDE_MAX, LONGITUDE_MAX, type Position } from "./cells.ts";
import type { KeyContext } from "../command.ts";

/** The decimal places in the Redis error for invalid coordinates. */
const SHOWN_DIGITS = 6;

/** Parses the longitude at argument `index` and the latitude after it, or returns an error text. */
export function readPosition(argv: Argv, index: number): Position | string {
  const longitude = parseDouble(argv.buffer, argv.starts[index], argv.ends[index]);
  const latitude = parseDouble(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
  if (Number.isNaN(longitude) || Number.isNaN(latitude)) return NOT_A_FLOAT;
  if (Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX) {
    return { longitude, latitude };
  }
  const shown = [longitude, latitude].map((value) => formatFixed(value, SHOWN_DIGITS));
  return `ERR invalid longitude,latitude pair ${shown.join(",")}`;
}

const METERS: readonly (readonly [word: string, meters: number])[] = [
  ["M", 1],
  ["KM", 1000],
  ["FT", 0.3048],
  ["MI", 1609.34],
];

export const UNKNOWN_UNIT = "ERR unsupported unit provided. please use M, KM, FT, MI";

/** Returns the meters per unit for argument `index`, or NaN for an unknown unit. */
export function metersIn(argv: Argv, index: number): number {
  return METERS.find(([word]) => argv.isWord(index, word))?.[1] ?? NaN;
}

const DIGITS = 17;

/** Longitude and latitude, with as many digits as Redis shows. */
export function replyPosition(
  { reply, olderRedis }: KeyContext,
  { longitude, latitude }: Position,
): void {
  reply.array(2);
  for (const degrees of [longitude, latitude]) {
    if (olderRedis?.hasLongCoordinates) reply.decimal(withoutZeros(formatFixed(degrees, DIGITS)));
    else reply.double(degrees);
  }
}

function withoutZeros(text: string): string {
  const short = text.replace(/\.?(?<!0)0+$/, "");
  return short === "-0" ? "0" : short;
}
