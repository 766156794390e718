import { formatFixed } from "../../resp/double.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Position } from "./cells.ts";
import { REDIS_8_0 } from "../../resp/redis-versions.ts";

const DIGITS = 17;

/** Longitude and latitude, with as many digits as Redis shows. */
export function replyPosition(reply: Reply, { longitude, latitude }: Position): void {
  reply.array(2);
  for (const degrees of [longitude, latitude]) {
    if (reply.redisVersion >= REDIS_8_0) reply.double(degrees);
    else reply.decimal(withoutZeros(formatFixed(degrees, DIGITS)));
  }
}

function withoutZeros(text: string): string {
  const short = text.replace(/\.?(?<!0)0+$/, "");
  return short === "-0" ? "0" : short;
}
