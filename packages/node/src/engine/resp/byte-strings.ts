/** Bytes as a string of one character each, and back, without the search for an encoding that `toString` and `write` begin with. */

const { latin1Slice, latin1Write } = Buffer.prototype as unknown as {
  latin1Slice: (this: Uint8Array, start: number, end: number) => string;
  latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number;
};

/** Also of the memory of keys, which is no Buffer. */
export function byteString(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** There is room for it. */
export function writeByteString(text: string, target: Buffer, at: number): void {
  latin1Write.call(target, text, at, text.length);
}
