/** JSON.parse can not be interrupted, and takes over half a second for a body of nothing but brackets. */
import { HttpError } from "../http-error.ts";
import { HTTP_LIMITS } from "../limits.ts";

const [QUOTE, BACKSLASH, COLON, LIST_BEGINS, OBJECT_BEGINS] = Buffer.from('"\\:[{');

/** @throws HttpError for a large body that has very many lists, objects and fields */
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
