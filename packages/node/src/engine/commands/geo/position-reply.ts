import { formatFixed } from "../../resp/double.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Position } from "./cells.ts";

const DIGITS = 17;

/** Longitude and latitude, with as many digits as Redis shows. */
export function replyPosition(reply: Reply, { longitude, latitude }: Position): void {
  reply.array(2);
  reply.decimal(withoutZeros(formatFixed(longitude, DIGITS)));
  reply.decimal(withoutZeros(formatFixed(latitude, DIGITS)));
}

function withoutZeros(text: string): string {
  const short = text.replace(/\.?(?<!0)0+$/, "");
  return short === "-0" ? "0" : short;
}
