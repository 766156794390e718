/** Parses `FIELDS numfields field [field ...]`, and replies for each field. */
import type { KeyContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";

const NO_FIELD = -2;
/** The reply for a field without expiry. */
export const NO_EXPIRY = -1;
const WRONG_COUNT = "ERR Number of fields must be a positive integer";

/**
 * Replies with the result of `run` for each field, or -2 for a missing one. `run` receives the argument's index, with
 * the open hash positioned on that field. `wrongCount` is the error for a count below 1.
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

/** Returns the index of the first field, or null after an error reply. All later arguments are fields too. */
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
