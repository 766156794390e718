/** Hand-written field validation. A schema would take longer than the search on an embedding of up to 4,096 numbers. */
import { HttpError } from "../http-error.ts";

/** Limits each name in a namespace. */
export const NAME_BYTES_MAX = 1024;
const COUNT_MAX = 0xffffffff;

export type Fields = Readonly<Record<string, unknown>>;

/** 422 is ferrocache's status for valid JSON with missing or mistyped fields. */
function wrong(name: string, what: string): HttpError {
  return new HttpError(422, `${name}: ${what}`);
}

export function fieldsOf(body: unknown): Fields {
  if (typeof body === "object" && body !== null && !Array.isArray(body)) return body as Fields;
  throw new HttpError(422, "the body has to be a JSON object");
}

export function textField(fields: Fields, name: string): string {
  return textOf(required(fields, name), name);
}

function required(fields: Fields, name: string): unknown {
  const value = fields[name];
  if (value === undefined) throw wrong(name, "is required");
  return value;
}

function textOf(value: unknown, name: string): string {
  if (typeof value !== "string") throw wrong(name, "has to be a string");
  // A lone surrogate could not be stored and returned unchanged.
  if (!value.isWellFormed()) throw new HttpError(400, `${name}: contains an unpaired surrogate`);
  return value;
}

/** A null or missing field gives the empty string. */
export function optionalText(fields: Fields, name: string): string {
  return (fields[name] ?? null) === null ? "" : textField(fields, name);
}

/** A name in a namespace. White space alone counts as empty. */
export function nameField(fields: Fields, name: string): string {
  const value = optionalText(fields, name);
  if (value.trim() === "") return "";
  if (Buffer.byteLength(value) <= NAME_BYTES_MAX) return value;
  throw new HttpError(400, `${name} has more than ${NAME_BYTES_MAX} bytes`);
}

/** A non-negative integer; 0 if missing. */
export function countField(fields: Fields, name: string): number {
  const value = fields[name] ?? 0;
  if (Number.isInteger(value) && (value as number) >= 0 && (value as number) <= COUNT_MAX) {
    return value as number;
  }
  throw wrong(name, `has to be a whole number from 0 to ${COUNT_MAX}`);
}

export function numberField(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value !== "number") throw wrong(name, "has to be a number");
  return value;
}

export function numbersField(fields: Fields, name: string): readonly number[] | Float32Array {
  const value = required(fields, name);
  if (value instanceof Float32Array) return value;
  if (!Array.isArray(value)) throw wrong(name, "has to be an array of numbers");
  for (const number of value) {
    if (typeof number !== "number") throw wrong(name, "has to be an array of numbers");
  }
  return value as readonly number[];
}

export function textsField(fields: Fields, name: string): readonly string[] {
  const value = fields[name] ?? [];
  if (!Array.isArray(value)) throw wrong(name, "has to be an array of strings");
  const each = `an element of ${name}`;
  return value.map((text) => textOf(text, each));
}

export function flagField(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false;
  if (typeof value !== "boolean") throw wrong(name, "has to be true or false");
  return value;
}
