import { formatFixed } from "../../resp/double.ts";
import type { KeyContext } from "../command.ts";
import type { Position } from "./cells.ts";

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
