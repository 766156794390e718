/** How many of the arguments of EVAL, FCALL and their kin are keys. */
import type { KeyContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";

/** Of argument 2. -1: there is no such number, and the client was told, by `notANumber` when it is none at all. */
export function readKeyCount(
  { argv, reply }: Pick<KeyContext, "argv" | "reply">,
  notANumber: string,
): number {
  const count = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (count !== null && count >= 0 && count <= argv.count - 3) return Number(count);
  if (count === null) reply.error(notANumber);
  else if (count < 0) reply.error("ERR Number of keys can't be negative");
  else reply.error("ERR Number of keys can't be greater than number of args");
  return -1;
}
