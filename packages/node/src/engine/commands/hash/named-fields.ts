/** FIELDS numfields field [field ...], and an answer for each of them. */
import type { KeyContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";

const NO_FIELD = -2;
/** Answered for a field that does not expire. */
export const NO_EXPIRY = -1;
const WRONG_COUNT = "ERR Number of fields must be a positive integer";

/**
 * Answers with what `run` returns for each field, with -2 for those that are not there. `run` gets the number of the argument;
 * the hash is open and stands on the field. Wrong arguments are answered with an error, `wrongCount` for a number below 1.
 */
export function forEachNamedField(
  context: KeyContext,
  run: (index: number) => number,
  {
    first = 2,
    wrongCount = WRONG_COUNT,
  }: { readonly first?: number; readonly wrongCount?: string } = {},
): void {
  const { argv, keyspace, reply } = context;
  const from = readNamedFields(context, first, wrongCount);
  if (from === null) return;
  reply.array(argv.count - from);
  for (let index = from; index < argv.count; index++) {
    const isThere = keyspace.hashes.find(argv.buffer, argv.starts[index], argv.ends[index]);
    reply.integer(isThere ? run(index) : NO_FIELD);
  }
}

/** The argument with the first field; all behind it are fields, too. Null after an error answer. */
export function readNamedFields(
  { argv, reply }: KeyContext,
  first = 2,
  wrongCount: string = WRONG_COUNT,
): number | null {
  if (!argv.isWord(first, "FIELDS")) {
    reply.error("ERR Mandatory argument FIELDS is missing or not at the right position");
    return null;
  }
  const count = parseInteger(argv.buffer, argv.starts[first + 1], argv.ends[first + 1]);
  const from = first + 2;
  if (count === null || count < 1) reply.error(wrongCount);
  else if (Number(count) !== argv.count - from) {
    reply.error("ERR The `numfields` parameter must match the number of arguments");
  } else return from;
  return null;
}
