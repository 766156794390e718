/**
 * The template hashes of Redis 8.10, which store their field names apart from their values.
 *
 *   29:     names | listpack of the template's ID and the values
 *   31:     names | a string for each value
 *   names:  0, a listpack   or   1, a count, strings
 *
 * In a file, the types 30 and 32 take their names from a table at its start. The reader of files resolves those.
 */
import { RdbValueError } from "./errors.ts";
import { listpack } from "./packed-rows.ts";
import type { ValueInput } from "./value-input.ts";
import type { ValueVisitor } from "./value-visitor.ts";

export const TEMPLATE_HASH_PACKED = 29;
export const TEMPLATE_HASH_PLAIN = 31;
const NAMES_PACKED = 0;
const NAMES_PLAIN = 1;

export function readPlainTemplateHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  for (const name of readNames(input)) visitor.field(name, input.string(), 0);
}

export function readPackedTemplateHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  const names = readNames(input);
  const values = listpack(input.string());
  values.next();
  for (const name of names) {
    const value = values.next();
    if (value.done === true) throw new RdbValueError("a hash has fewer values than its template");
    visitor.field(name, value.value, 0);
  }
  if (values.next().done !== true)
    throw new RdbValueError("a hash has more values than its template");
}

/** Advances the input past the names at once, but decodes them lazily, so that they are never all in memory. */
function readNames(input: ValueInput): Iterable<Buffer> {
  const form = input.length();
  if (form === NAMES_PACKED) return listpack(input.string());
  if (form !== NAMES_PLAIN) throw new RdbValueError("the names of a template have an unknown form");
  const count = input.count();
  const names = input.fork();
  for (let left = count; left > 0; left -= 1) input.string();
  return (function* () {
    for (let left = count; left > 0; left -= 1) yield names.string();
  })();
}
