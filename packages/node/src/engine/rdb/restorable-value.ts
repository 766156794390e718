/** Converts values from newer servers into a form that RESTORE accepts on every member. */
import { ValueInput } from "./value-input.ts";
import { isKnownValue, isKnownValueType } from "./value-reader.ts";

/** The stream type of Redis 7.2. */
const STREAM_7_2 = 21;
/** Adds producers' deduplication state after the groups. */
const STREAM_8_6 = 26;
/** Adds, after each group, the entries that were released and have no consumer. */
const STREAM_8_8 = 27;

const ID_BYTES = 16;
const TIME_BYTES = 8;
/** The numbers that make up the entry count, last ID, first ID, highest deleted ID and count of entries ever added. */
const FACTS = 8;

/** Whether some values of this type can be restored. */
export function isRestorableType(type: number): boolean {
  return isKnownValueType(type) || type === STREAM_8_6 || type === STREAM_8_8;
}

/** `encoded` is the type and value. Returns null for an unsupported value. @throws RdbValueError for a corrupt stream */
export function restorableValue(encoded: Buffer): Buffer | null {
  const [type] = encoded;
  if (type === STREAM_8_6 || type === STREAM_8_8) return olderStream(encoded);
  return isKnownValue(encoded) ? encoded : null;
}

/** Drops the newer parts. Returns null if the stream has released entries, which the older form cannot express. */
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
