/** What `RESTORE` takes on every member, made of what newer servers have written. */
import { ValueInput } from "./value-input.ts";
import { isKnownValue, isKnownValueType } from "./value-reader.ts";

/** Streams of Redis 7.2, and with what has come since. */
const STREAM_7_2 = 21;
/** Behind the groups stands what producers have sent, by which Redis knows entries that come twice. */
const STREAM_8_6 = 26;
/** Behind each group stand the entries that were given back and belong to nobody. */
const STREAM_8_8 = 27;

const ID_BYTES = 16;
const TIME_BYTES = 8;
/** Number of entries, last id, first id, highest deleted id, entries ever added. */
const FACTS = 8;

/** Whether there may be something of values that begin with this byte. */
export function isRestorableType(type: number): boolean {
  return isKnownValueType(type) || type === STREAM_8_6 || type === STREAM_8_8;
}

/** Takes type and value; null: Ferrite holds no such values. @throws RdbValueError for a stream that is damaged */
export function restorableValue(encoded: Buffer): Buffer | null {
  const [type] = encoded;
  if (type === STREAM_8_6 || type === STREAM_8_8) return olderStream(encoded);
  return isKnownValue(encoded) ? encoded : null;
}

/** Without what only newer servers use. Null when entries were given back, which has no older form. */
function olderStream(encoded: Buffer): Buffer | null {
  const bytes = encoded.subarray(1);
  const input = new ValueInput(bytes, Infinity);
  const parts: Uint8Array[] = [Buffer.of(STREAM_7_2)];
  let start = 0;
  const keep = (): void => {
    parts.push(bytes.subarray(start, input.at));
  };
  for (let packs = input.count(); packs > 0; packs--) {
    input.string();
    input.string();
  }
  for (let facts = FACTS; facts > 0; facts--) input.wideLength();
  for (let groups = input.count(); groups > 0; groups--) {
    passGroup(input);
    if (encoded[0] !== STREAM_8_8) continue;
    keep();
    if (input.length() > 0) return null;
    start = input.at;
  }
  keep();
  return Buffer.concat(parts);
}

function passGroup(input: ValueInput): void {
  input.string();
  for (let numbers = 3; numbers > 0; numbers--) input.wideLength();
  for (let pending = input.count(); pending > 0; pending--) {
    input.take(ID_BYTES + TIME_BYTES);
    input.wideLength();
  }
  for (let consumers = input.count(); consumers > 0; consumers--) {
    input.string();
    input.take(2 * TIME_BYTES);
    input.take(input.count() * ID_BYTES);
  }
}
