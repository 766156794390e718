/**
 * Refuses a field that differs from a known one only in letter case or separators. Other unknown fields are ignored on some
 * routes, but an ignored `cacheScope` would let all tenants share their cached responses.
 */
import { ZodObject, type ZodType } from "zod";
import { HttpError } from "../http-error.ts";

const SEPARATORS = /[^\p{L}\p{N}]+/gu;

/** The error for the first misspelt field of a body or query string, or null if there is none. */
export function spellingProblem(schema: ZodType, input: unknown, status: number): HttpError | null {
  if (typeof input !== "object" || input === null || Array.isArray(input)) return null;
  const known = fieldsOf(schema);
  const unknown = Object.keys(input).filter((name) => !Object.hasOwn(known, name));
  if (unknown.length === 0) return null;
  const spellings = new Map(Object.keys(known).map((name) => [lettersOf(name), name]));
  for (const name of unknown) {
    const meant = spellings.get(lettersOf(name));
    if (meant !== undefined) return new HttpError(status, `${name}: has to be spelled ${meant}`);
  }
  return null;
}

/** Looks through wrappers such as `optional` and `default`. */
function fieldsOf(schema: ZodType & { unwrap?: () => ZodType }): object {
  if (schema instanceof ZodObject) return schema.shape;
  return schema.unwrap === undefined ? {} : fieldsOf(schema.unwrap());
}

function lettersOf(name: string): string {
  return name.replaceAll(SEPARATORS, "").toLowerCase();
}
