/** Converts between bytes and latin1 strings, skipping the encoding lookup of `toString` and `write`. */

const { latin1Slice, latin1Write } = Buffer.prototype as unknown as {
  latin1Slice: (this: Uint8Array, start: number, end: number) => string;
  latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number;
};

/** Also accepts a plain Uint8Array, such as the keyspace's memory. */
export function byteString(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** `target` must have room for the text. */
export function writeByteString(text: string, target: Buffer, at: number): void {
  latin1Write.call(target, text, at, text.length);
}
