/** Reads the fields of a map reply defensively, because the node may run another version. */
import type { RespValue } from "./resp-value.ts";

export type Fields = ReadonlyMap<string, RespValue>;

/** Decodes a RESP2 map, which alternates names and values. Returns null for any other reply. */
export function readFields(value: RespValue | undefined): Fields | null {
  if (!Array.isArray(value) || value.length % 2 !== 0) return null;
  const fields = new Map<string, RespValue>();
  const list = value as readonly RespValue[];
  for (let at = 0; at < list.length; at += 2) {
    const name = list[at];
    if (typeof name !== "string") return null;
    fields.set(name, list[at + 1] ?? null);
  }
  return fields;
}

/** The items of an array reply, or none for any other reply. */
export function itemsOf(value: RespValue | undefined): readonly RespValue[] {
  return Array.isArray(value) ? (value as readonly RespValue[]) : [];
}

/** Decodes the maps in an array reply. It skips those for which `decode` returns null, which may come from another version. */
export function decodeEach<T>(
  value: RespValue | undefined,
  decode: (fields: Fields) => T | null,
): T[] {
  return itemsOf(value).flatMap((item) => decodeOne(item, decode) ?? []);
}

export function decodeOne<T>(
  value: RespValue | undefined,
  decode: (fields: Fields) => T | null,
): T | null {
  const fields = readFields(value);
  return fields === null ? null : decode(fields);
}

export function text(fields: Fields | null, name: string): string | null {
  const value = fields?.get(name);
  return typeof value === "string" && value !== "" ? value : null;
}

export function number(fields: Fields | null, name: string): number | null {
  const value = fields?.get(name);
  if (typeof value === "number") return value;
  return typeof value === "string" && /^\d{1,16}$/.test(value) ? Number(value) : null;
}

export function truth(fields: Fields, name: string): boolean {
  // RESP2 encodes booleans as 1 and 0.
  return fields.get(name) === 1;
}

/** Returns an empty list if the field is missing. */
export function texts(fields: Fields, name: string): readonly string[] {
  return itemsOf(fields.get(name)).filter((each) => typeof each === "string");
}
