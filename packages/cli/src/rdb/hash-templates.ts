/**
 * The table of field names at the start of a Redis 8.10 file, and the hashes that refer to it.
 *
 *   opcode 242:  template ID | count | names
 *   type 30:     listpack of the template ID and the values
 *   type 32:     template ID | a string for each value
 */
import { ValueOutput } from "@ferrite/node/rdb";
import { RdbError } from "./errors.ts";
import type { RdbInput } from "./rdb-input.ts";

export const TEMPLATE_OPCODE = 242;
const PACKED_TYPE = 30;
export const TEMPLATE_TYPES: readonly number[] = [PACKED_TYPE, 32];
const PLAIN_HASH_TYPE = 4;

export class HashTemplates {
  readonly #input: RdbInput;
  readonly #namesById = new Map<number, readonly Buffer[]>();

  constructor(input: RdbInput) {
    this.#input = input;
  }

  readTemplate(): void {
    const id = this.#input.length();
    const names = this.#strings(this.#input.length());
    // Copy the names, because the views would retain whole chunks.
    this.#namesById.set(
      id,
      names.map((name) => Buffer.from(name)),
    );
  }

  /** Returns the type and value of an ordinary hash with the same fields. */
  readHash(type: number): Buffer {
    const input = this.#input;
    const { offset } = input.source;
    const packed = type === PACKED_TYPE ? input.listpack() : null;
    const id = packed === null ? input.length() : Number(packed[0]?.toString());
    const names = this.#namesById.get(id);
    if (names === undefined) throw new RdbError(offset, `the file has no hash template ${id}`);
    const values = packed?.slice(1) ?? this.#strings(names.length);
    if (values.length !== names.length) {
      throw new RdbError(
        offset,
        `a hash has ${values.length} values for the ${names.length} fields of its template`,
      );
    }
    const output = new ValueOutput();
    output.byte(PLAIN_HASH_TYPE);
    output.length(names.length);
    for (const [at, name] of names.entries()) {
      output.string(name);
      output.string(values[at]);
    }
    return output.bytes;
  }

  #strings(count: number): Buffer[] {
    const strings: Buffer[] = [];
    while (strings.length < count) strings.push(this.#input.requiredString());
    return strings;
  }
}
