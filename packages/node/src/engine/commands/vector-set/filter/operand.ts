/** An operand in a filter: a literal, the value of a field, or the result of an operator. */
import { parseDouble, readDouble } from "../../arguments/double.ts";

const NO_BYTES = Buffer.alloc(0);

export interface Members {
  has(operand: Operand): boolean;
}

export class Operand {
  /** A "list" is a literal in the expression. An "array" is JSON text in the attribute. */
  kind: "number" | "text" | "list" | "array" | "null" = "null";
  number = 0;
  /** A text or an array is `bytes[start, end)`. */
  bytes: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  members: Members | null = null;

  setNumber(value: number): this {
    this.kind = "number";
    this.number = value;
    return this;
  }

  setText(bytes: Buffer, start: number, end: number): this {
    return this.#setBytes("text", bytes, start, end);
  }

  setArray(bytes: Buffer, start: number, end: number): this {
    return this.#setBytes("array", bytes, start, end);
  }

  setList(members: Members): this {
    this.kind = "list";
    this.members = members;
    return this;
  }

  setNull(): this {
    this.kind = "null";
    return this;
  }

  #setBytes(kind: "text" | "array", bytes: Buffer, start: number, end: number): this {
    this.kind = kind;
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    return this;
  }
}

/** Returns 0 for a non-numeric operand. */
export function toNumber(operand: Operand): number {
  if (operand.kind === "number") return operand.number;
  return operand.kind === "text" ? textNumber(operand.bytes, operand.start, operand.end) : 0;
}

export function toBoolean(operand: Operand): boolean {
  if (operand.kind === "number") return operand.number !== 0;
  if (operand.kind === "text") return operand.start < operand.end;
  return operand.kind !== "null";
}

export function areEqual(left: Operand, right: Operand): boolean {
  if (left.kind === "text" && right.kind === "text") {
    const { bytes, start, end } = left;
    return bytes.compare(right.bytes, right.start, right.end, start, end) === 0;
  }
  if (left.kind === "null" || right.kind === "null") return left.kind === right.kind;
  return toNumber(left) === toNumber(right);
}

/** Longer texts are not parsed as numbers. */
const TEXT_BYTES_MAX = 255;
const SPACES_BEFORE = /^[\t-\r ]+/;
const NOT_A_NUMBER = /^[+-]?nan(?:\(\w*\))?$/i;

/** Parses `bytes[start, end)` like C's strtod. Returns 0 if it is not a number. */
function textNumber(bytes: Buffer, start: number, end: number): number {
  if (start === end || end - start > TEXT_BYTES_MAX) return 0;
  const plain = parseDouble(bytes, start, end);
  if (!Number.isNaN(plain)) return plain;
  const [text] = bytes.toString("latin1", start, end).split("\0", 1);
  const written = text.replace(SPACES_BEFORE, "");
  const value = readDouble(written);
  return Number.isNaN(value) && !NOT_A_NUMBER.test(written) ? 0 : value;
}
