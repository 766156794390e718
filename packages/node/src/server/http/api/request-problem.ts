/** Checks request bodies and turns problems into error messages for the client. */
import { isUtf8 } from "node:buffer";
import type { ZodError } from "zod";
import { SemanticCacheError } from "../../../search/semantic-cache/errors.ts";
import { HttpError } from "../http-error.ts";
import { spellingProblem } from "./field-spelling.ts";
import { jsonErrorPosition } from "./json-error.ts";
import type { BodyByHand } from "./route.ts";
import { HTTP_LIMITS } from "../limits.ts";

const NOT_UTF8 = "the body has to be JSON in UTF-8, not compressed";
const BYTE_ORDER_MARK = Buffer.from("\u{feff}");
/** Non-finite numbers as Python and JavaScript write them, which JSON does not allow. */
const NO_NUMBER = /[[,:]\s*-?(NaN|Infinity)\s*[\],}]/;

/** The error for the first schema violation. */
export function inputProblem({ issues }: ZodError): HttpError {
  const [{ path, message }] = issues;
  return new HttpError(400, path.length === 0 ? message : `${path.join(".")}: ${message}`);
}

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

/** The body as the route parses it. @throws HttpError for invalid JSON or a misspelt field */
export function parsedBody({ parse, schema }: BodyByHand, bytes: Buffer): unknown {
  const body = parsedJson(parse, bytes);
  const problem = spellingProblem(schema, body, 422);
  if (problem !== null) throw problem;
  return body;
}

function parsedJson(parse: BodyByHand["parse"], bytes: Buffer): unknown {
  const json = utf8Body(bytes);
  checkShape(json);
  try {
    return parse(json);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw jsonProblem(json.toString());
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
export function utf8Body(bytes: Buffer): Buffer {
  // A zero among the first two bytes indicates UTF-16 or UTF-32.
  if (!isUtf8(bytes) || bytes[0] === 0 || bytes[1] === 0) {
    throw new HttpError(400, NOT_UTF8, { connection: "close" });
  }
  const hasMark = bytes.subarray(0, BYTE_ORDER_MARK.length).equals(BYTE_ORDER_MARK);
  return hasMark ? bytes.subarray(BYTE_ORDER_MARK.length) : bytes;
}

const [QUOTE, BACKSLASH, COLON, LIST_BEGINS, OBJECT_BEGINS] = Buffer.from('"\\:[{');

/**
 * JSON.parse cannot be interrupted, and takes over half a second for a body full of brackets.
 * @throws HttpError for a large body with too many arrays, objects and fields
 */
export function checkShape(json: Buffer): void {
  const { uncountedBodyBytesMax, bodyStructuresMax } = HTTP_LIMITS;
  if (json.length <= uncountedBodyBytesMax || structuresIn(json) <= bodyStructuresMax) return;
  throw new HttpError(400, `the body has more than ${bodyStructuresMax} lists, objects and fields`);
}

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
