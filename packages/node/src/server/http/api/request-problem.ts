/** Checks request bodies and turns problems into error messages for the client. */
import { isUtf8 } from "node:buffer";
import { ZodObject, type ZodType } from "zod";
import { SemanticCacheError } from "../../../search/semantic-cache/errors.ts";
import { HttpError } from "../http-error.ts";
import { jsonErrorPosition } from "./json-error.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { parseBody } from "../semantic-cache/parse-body.ts";

const SEPARATORS = /[^\p{L}\p{N}]+/gu;

/**
 * The error for the first field of a body or query string that differs from a known one only in letter case or separators, or null. Other
 * unknown fields are ignored on some routes, but an ignored `cacheScope` would let all tenants share their cached responses.
 */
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

const NOT_UTF8 = "the body has to be JSON in UTF-8, not compressed";
const BYTE_ORDER_MARK = Buffer.from("\u{feff}");
/** Non-finite numbers as Python and JavaScript write them, which JSON does not allow. */
const NO_NUMBER = /[[,:]\s*-?(NaN|Infinity)\s*[\],}]/;

/** Returns null if the error is a bug in the server. */
export function requestProblem(error: Error): HttpError | null {
  if (error instanceof HttpError) return error;
  // A temporary condition, such as too many searches or an index that is still being built.
  if (error instanceof SemanticCacheError) {
    return new HttpError(503, error.message, { "retry-after": "1" });
  }
  const { code, statusCode = 500 } = error as Error & {
    readonly code?: string;
    readonly statusCode?: number;
  };
  if (code === "FST_ERR_CTP_INVALID_MEDIA_TYPE") {
    return new HttpError(415, "the body has to be JSON, with Content-Type: application/json");
  }
  return statusCode < 500 ? new HttpError(statusCode, "bad request") : null;
}

/** Parses a body that is mostly an embedding. @throws HttpError for invalid JSON or a misspelt field */
export function parsedBody(schema: ZodType, json: Buffer): unknown {
  try {
    const body = parseBody(json);
    const problem = spellingProblem(schema, body, 422);
    if (problem === null) return body;
    throw problem;
  } catch (error) {
    throw error instanceof SyntaxError ? jsonProblem(json.toString()) : error;
  }
}

/** The error for a body that the parser rejected. */
export function jsonProblem(json: string): HttpError {
  const number = NO_NUMBER.exec(json)?.[1];
  const position = jsonErrorPosition(json);
  const cause = number === undefined ? "" : `, which has no ${number}`;
  const where = position === null ? "" : ` (${position})`;
  return new HttpError(400, `the body is not JSON${cause}${where}`, { connection: "close" });
}

/**
 * Validates UTF-8 and strips a byte order mark. Decoding invalid bytes could make two semantic cache queries equal, so
 * that one gets the other's cached response. @throws HttpError
 */
export function checkedJson(bytes: Buffer): Buffer {
  // A zero among the first two bytes indicates UTF-16 or UTF-32.
  if (!isUtf8(bytes) || bytes[0] === 0 || bytes[1] === 0) {
    throw new HttpError(400, NOT_UTF8, { connection: "close" });
  }
  const hasMark = bytes.subarray(0, BYTE_ORDER_MARK.length).equals(BYTE_ORDER_MARK);
  const json = hasMark ? bytes.subarray(BYTE_ORDER_MARK.length) : bytes;
  // JSON.parse cannot be interrupted, and takes over half a second for a body full of brackets.
  const { uncountedBodyBytesMax, bodyStructuresMax } = HTTP_LIMITS;
  if (json.length <= uncountedBodyBytesMax || structuresIn(json) <= bodyStructuresMax) return json;
  throw new HttpError(400, `the body has more than ${bodyStructuresMax} lists, objects and fields`);
}

const [QUOTE, BACKSLASH, COLON, LIST_BEGINS, OBJECT_BEGINS] = Buffer.from('"\\:[{');

function structuresIn(json: Buffer): number {
  let count = 0;
  let isInText = false;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === QUOTE) isInText = !isInText;
    else if (isInText) at += byte === BACKSLASH ? 1 : 0;
    else if (byte === COLON || byte === LIST_BEGINS || byte === OBJECT_BEGINS) count++;
  }
  return count;
}
