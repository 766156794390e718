/**
 * Parses a body that is mostly an embedding. JSON.parse would take longer than the search, because it converts all 17
 * digits where a float32 needs 9. So the numbers are parsed here, and JSON.parse gets the text without them:
 *
 *     {"model_id":"m","embedding":[0.0123456789012345,...]}  ->  {"model_id":"m","embedding":1e-300}  and a Float32Array
 *
 * Anything unexpected goes to JSON.parse as a whole, which decides what is valid.
 */
import { NumberList, skipWhitespace } from "./number-list.ts";

const NAME = '"embedding"';
/** The placeholder for the numbers. If it does not turn up in the top-level field, the list belonged to something else. */
const PLACEHOLDER_TEXT = "1e-300";
const PLACE = 1e-300;

const COLON = 0x3a;
const LIST_BEGINS = 0x5b;

const numbers = new NumberList();

/** @throws SyntaxError */
export function parseBody(bytes: Buffer): unknown {
  const nameAt = bytes.indexOf(NAME);
  const start = nameAt < 0 ? -1 : listStart(bytes, nameAt + NAME.length);
  if (start >= 0) numbers.read(bytes, start);
  const end = start < 0 ? -1 : numbers.end;
  if (end < 0) return JSON.parse(bytes.toString());
  const embedding = numbers.take();
  const before = bytes.toString("utf8", 0, start - 1);
  const body: unknown = JSON.parse(before + PLACEHOLDER_TEXT + bytes.toString("utf8", end));
  const fields = (typeof body === "object" ? body : null) as Record<string, unknown> | null;
  if (fields?.["embedding"] !== PLACE) return JSON.parse(bytes.toString());
  fields["embedding"] = embedding;
  return fields;
}

/** The position after the `: [` that follows a name, or -1. */
function listStart(bytes: Buffer, from: number): number {
  const colonAt = skipWhitespace(bytes, from);
  if (bytes[colonAt] !== COLON) return -1;
  const listAt = skipWhitespace(bytes, colonAt + 1);
  return bytes[listAt] === LIST_BEGINS ? listAt + 1 : -1;
}
