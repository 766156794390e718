/**
 * Extracts some top-level fields of a JSON attribute in one pass, which stops at the last of them. Other values are
 * skipped without validation.
 */
import { isSpace } from "./characters.ts";
import { arrayEnd, readScalar, skipSpaces, skipText, skipValue } from "./json-values.ts";
import { Operand } from "./operand.ts";

const QUOTE = 0x22;
const COLON = 0x3a;
const COMMA = 0x2c;
const OPEN = 0x7b;
const OPEN_ARRAY = 0x5b;

interface Field {
  readonly name: Buffer;
  readonly value: Operand;
  isFound: boolean;
}

export class AttributeFields {
  readonly #fields: readonly Field[];
  readonly #byName: ReadonlyMap<string, Operand>;
  #missing = 0;

  constructor(names: readonly string[]) {
    this.#fields = names.map((name) => ({
      name: Buffer.from(name, "latin1"),
      value: new Operand(),
      isFound: false,
    }));
    this.#byName = new Map(names.map((name, index) => [name, this.#fields[index].value]));
  }

  /** `name` must be one of the constructor's names. */
  valueOf(name: string): Operand {
    return this.#byName.get(name)!;
  }

  /** Returns false if a field is missing or has an unsupported type. */
  read(json: Buffer, start: number, end: number): boolean {
    this.#missing = this.#fields.length;
    if (this.#missing === 0) return true;
    for (const field of this.#fields) field.isFound = false;
    let at = skipSpaces(json, start, end);
    if (at === end || json[at] !== OPEN) return false;
    do {
      at = this.#readField(json, skipSpaces(json, at + 1, end), end);
    } while (at >= 0 && at < end && json[at] === COMMA);
    return this.#missing === 0;
  }

  /** Returns the position where a comma may follow, or -1 to stop. */
  #readField(json: Buffer, start: number, end: number): number {
    if (start === end || json[start] !== QUOTE) return -1;
    const nameEnd = skipText(json, start, end);
    if (nameEnd < 0) return -1;
    const colon = skipSpaces(json, nameEnd, end);
    if (colon === end || json[colon] !== COLON) return -1;
    const at = skipSpaces(json, colon + 1, end);
    const field = this.#find(json, start + 1, nameEnd - 1);
    if (field !== null) {
      field.isFound = true;
      if (!readValue(json, at, end, field.value) || --this.#missing === 0) return -1;
    }
    const valueEnd = skipValue(json, at, end);
    if (valueEnd < 0) return -1;
    return valueEnd < end && isSpace(json[valueEnd]) ? skipSpaces(json, valueEnd, end) : valueEnd;
  }

  /** The first of duplicate fields wins. Names are compared without unescaping. */
  #find(json: Buffer, start: number, end: number): Field | null {
    for (const field of this.#fields) {
      const { name } = field;
      if (name.length !== end - start || field.isFound || name.length === 0) continue;
      let same = 0;
      while (same < name.length && name[same] === json[start + same]) same++;
      if (same === name.length) return field;
    }
    return null;
  }
}

/** Returns false for a value that expressions do not support. */
function readValue(json: Buffer, at: number, end: number, into: Operand): boolean {
  if (at < end && json[at] === OPEN_ARRAY) {
    const last = arrayEnd(json, at, end);
    if (last >= 0) into.setArray(json, at, last);
    return last >= 0;
  }
  return readScalar(json, at, end, into) >= 0;
}
