/**
 * Helpers for commands that apply one operation to every match of a JSON type. With JSONPath, the reply is a list with
 * null for matches of other types.
 */
import type { Editor, Match } from "../../json/select.ts";
import type { JsonPath, JsonValue } from "../../json/index.ts";
import { typeNameOf } from "../../json/value.ts";
import type { Result } from "./definition.ts";
import {
  missingPath,
  NO_SUCH_DOCUMENT,
  Refusal,
  type JsonRequest,
  type JsonWrite,
} from "./request.ts";
import { followsMovedArrays } from "../../replay/level-rules.ts";

export interface Kind<Value extends JsonValue> {
  readonly name: string;
  readonly includes: (value: JsonValue) => value is Value;
}

/** The steps of writing one element of a reply. */
export const REPLY_STEPS = 6;

/** The values that the path selects in the document of argument 1, or null if there is no such key. */
export function readValues(request: JsonRequest, path: JsonPath, index = 1): JsonValue[] | null {
  const text = request.text(index);
  if (text === null) return null;
  const values = request.select(text, path);
  request.charge(values.length * REPLY_STEPS);
  return values;
}

/** A legacy path gives the result for its first match, and null for a missing key. */
export function readEach<Value extends JsonValue>(
  request: JsonRequest,
  path: JsonPath,
  kind: Kind<Value>,
  read: (value: Value) => Result,
): Result {
  const values = readValues(request, path);
  if (!path.isLegacy) {
    if (values === null) throw new Refusal(NO_SUCH_DOCUMENT);
    return values.map((value) => (kind.includes(value) ? read(value) : null));
  }
  // In RedisJSON, only the commands for objects accept a legacy path without a match.
  if (values === null || (values.length === 0 && kind.name === "object")) return null;
  if (values.length === 0) throw missingPath(path);
  const [first] = values;
  if (kind.includes(first)) return read(first);
  throw new Refusal(
    `WRONGTYPE wrong type of path value - expected ${kind.name} but found ${typeNameOf(first)}`,
  );
}

/** Edits each match in the document of argument 1. The result for a match of another type is undefined. */
export function editEach<Value extends JsonValue, Each>(
  request: JsonWrite,
  path: JsonPath,
  kind: Kind<Value>,
  edit: (value: Value, editor: Editor, match: Match) => Each,
): (Each | undefined)[] {
  const followsArrays = followsMovedArrays(request.context.featureLevel);
  return request.edit(1, path, (editor) =>
    editor.select(path).map((match) => {
      request.charge(2 * REPLY_STEPS, 64);
      // An edit of an outer array moves its elements, so a match's position may now hold another value. Arrays are edited in place.
      const value = followsArrays && kind.name === "array" ? match.value : editor.current(match);
      return kind.includes(value) ? edit(value, editor, match) : undefined;
    }),
  );
}

/** A legacy path gives the result for the last match of the right type. */
export function editResult(
  path: JsonPath,
  { name }: { readonly name: string },
  results: readonly (Result | undefined)[],
): Result {
  if (!path.isLegacy) return results.map((result) => result ?? null);
  const last = results.findLast((result) => result !== undefined);
  if (last === undefined) throw missingPath(path, `not ${name === "array" ? "an" : "a"} ${name}`);
  return last;
}
