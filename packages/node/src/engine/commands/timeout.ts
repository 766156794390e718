/** Parses the timeouts of blocking commands. As in Redis, 0 means no timeout. */
import type { Argv } from "../resp/argv.ts";
import { parseDouble } from "./arguments/double.ts";
import { parseInteger } from "./arguments/integer.ts";
import { readExtended } from "./string/extended-float-text.ts";
import { hasRedis88Texts } from "../replay/level-rules.ts";

const NEGATIVE = "ERR timeout is negative";
/** From this value on, a timeout overflows in Redis. */
const MILLISECONDS_END = 2 ** 63;

/** Parses argument `index` as seconds. Returns ms, Infinity for no timeout, or an error text. */
export function secondsArgument(argv: Argv, index: number, featureLevel?: number): number | string {
  const seconds = readSeconds(argv, index);
  if (seconds === null) return "ERR timeout is not a float or out of range";
  const milliseconds = Math.ceil(seconds * 1000);
  if (milliseconds >= MILLISECONDS_END)
    return hasRedis88Texts(featureLevel) ? "ERR timeout is out of range" : NEGATIVE;
  if (milliseconds < 0) return NEGATIVE;
  return milliseconds === 0 ? Infinity : milliseconds;
}

/** Like `secondsArgument`, for an integer in ms. */
export function millisecondsArgument(argv: Argv, index: number): number | string {
  const milliseconds = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  if (milliseconds === null) return "ERR timeout is not an integer or out of range";
  if (milliseconds < 0) return NEGATIVE;
  return Number(milliseconds) === 0 ? Infinity : Number(milliseconds);
}

function readSeconds({ buffer, starts, ends }: Argv, index: number): number | null {
  const seconds = parseDouble(buffer, starts[index], ends[index]);
  if (!Number.isNaN(seconds)) return seconds;
  // Redis parses a long double here. Values outside the range of a double are effectively infinite or minimal.
  const wide = readExtended(buffer, starts[index], ends[index]);
  if (wide === null) return null;
  const size = wide.exponent > 0 ? Infinity : Number.MIN_VALUE;
  return wide.negative ? -size : size;
}
