/** Converts between bytes and latin1 strings, skipping the encoding lookup of `toString` and `write`. */

const { latin1Slice, latin1Write } = Buffer.prototype as unknown as {
  latin1Slice: (this: Uint8Array, start: number, end: number) => string;
  latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number;
};

/** Up to this length, a loop takes fewer instructions than the native call. */
const LOOP_LENGTH_MAX = 12;

/** Also accepts a plain Uint8Array, such as the keyspace's memory. */
export function byteString(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** `target` must have room for the text. */
export function writeByteString(text: string, target: Buffer, at: number): void {
  const { length } = text;
  if (length > LOOP_LENGTH_MAX) latin1Write.call(target, text, at, length);
  else for (let index = 0; index < length; index++) target[at + index] = text.charCodeAt(index);
}
