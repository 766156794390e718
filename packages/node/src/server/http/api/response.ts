/** Encodes a route's result or error as an HTTP response. */
import { HttpError } from "../http-error.ts";
import { requestProblem } from "./request-problem.ts";
import { EventBytes, JsonBytes } from "./route.ts";

export interface EncodedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Buffer;
}

const HEADERS = {
  "content-type": "application/json; charset=utf-8",
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
} as const;
const EVENT_HEADERS = { ...HEADERS, "content-type": "text/event-stream; charset=utf-8" } as const;

export function resultResponse(answer: unknown): EncodedResponse {
  if (answer instanceof EventBytes) {
    return { status: 200, headers: EVENT_HEADERS, body: answer.bytes };
  }
  const body = answer instanceof JsonBytes ? answer.bytes : JSON.stringify(answer);
  return { status: 200, headers: HEADERS, body };
}

/** Calls `onError` if the error is a bug. */
export function errorResponse(error: Error, onError: (error: Error) => void): EncodedResponse {
  const problem = requestProblem(error);
  if (problem === null) onError(error);
  const { statusCode, message, headers } = problem ?? new HttpError(500, "internal error");
  // Closes the connection instead of reading the rest of a rejected body.
  const ending = statusCode === 401 || statusCode === 413 ? { connection: "close" } : {};
  return {
    status: statusCode,
    headers: { ...HEADERS, ...headers, ...ending },
    body: JSON.stringify({ error: message }),
  };
}
