/** Parses `FIELDS numfields field [field ...]`, and replies for each field. */
import type { KeyContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { refused } from "../error-texts.ts";

/** The latest deadline of a field, in Unix ms: as in Redis, in the year 4199. */
export const DEADLINE_MS_MAX: number = 2 ** 46 - 1;

export const FIELDS = "FIELDS <fields: numfields:integer field...>";

const NO_FIELD = -2;
/** The reply for a field without expiry. */
export const NO_EXPIRY = -1;
const WRONG_COUNT = "ERR Number of fields must be a positive integer";

/** The range of the arguments that name fields. */
export interface NamedFields {
  readonly start: number;
  readonly end: number;
}

/**
 * Replies with the result of `run` for each field, or -2 for a missing one. `run` receives the argument's index, with
 * the open hash positioned on that field. By default, the fields follow the key.
 */
export function forEachNamedField(
  context: KeyContext,
  run: (index: number) => number,
  fields: NamedFields | null = readNamedFields(context),
): void {
  if (fields === null) return;
  const { argv, keyspace, reply } = context;
  reply.array(fields.end - fields.start);
  for (let index = fields.start; index < fields.end; index++) {
    const isThere = keyspace.hashes.find(argv.buffer, argv.starts[index], argv.ends[index]);
    reply.integer(isThere ? run(index) : NO_FIELD);
  }
}

/** Parses the fields that end the request, by default those after the key. Returns null after an error reply. */
export function readNamedFields(
  { argv, reply }: KeyContext,
  keywordAt = 2,
  wrongCount: string = WRONG_COUNT,
): NamedFields | null {
  if (!argv.isWord(keywordAt, "FIELDS"))
    return refused(reply, "ERR Mandatory argument FIELDS is missing or not at the right position");
  const start = keywordAt + 2;
  const count = parseInteger(argv.buffer, argv.starts[start - 1], argv.ends[start - 1]);
  if (count === null || count < 1) reply.error(wrongCount);
  else if (Number(count) !== argv.count - start) {
    reply.error("ERR The `numfields` parameter must match the number of arguments");
  } else return { start, end: argv.count };
  return null;
}
