/** Compares two ranges like `Buffer.compare`, but avoids the native call, which costs more for short keys. */
export function compareBytes(
  left: Uint8Array,
  leftStart: number,
  leftEnd: number,
  right: Uint8Array,
  rightStart: number,
  rightEnd: number,
): number {
  const shorter = Math.min(leftEnd - leftStart, rightEnd - rightStart);
  for (let place = 0; place < shorter; place += 1) {
    const difference = left[leftStart + place] - right[rightStart + place];
    if (difference !== 0) return difference;
  }
  return leftEnd - leftStart - (rightEnd - rightStart);
}

const HEAD_BYTES = 4;
/** Flipping this bit makes signed 32-bit comparison match byte order. */
const SIGN = 0x80;

/** Returns the first four bytes of a range as a number, padded with zeros. Ranges with different heads sort like their heads. */
export function headOf(buffer: Uint8Array, start: number, end: number): number {
  const length = end - start;
  if (length >= HEAD_BYTES) {
    return (
      ((buffer[start] ^ SIGN) << 24) |
      (buffer[start + 1] << 16) |
      (buffer[start + 2] << 8) |
      buffer[start + 3]
    );
  }
  let head = (length > 0 ? buffer[start] ^ SIGN : SIGN) << 24;
  if (length > 1) head |= buffer[start + 1] << 16;
  if (length > 2) head |= buffer[start + 2] << 8;
  return head;
}

/** `headOf` for the range without its first `index` words. */
export function wordAt(buffer: Uint8Array, start: number, end: number, index: number): number {
  return headOf(buffer, start + index * HEAD_BYTES, end);
}

/** Whether `buffer` contains `bytes[start, end)` at `at`. The caller ensures that the buffer is long enough. */
export function startsWith(
  buffer: Uint8Array,
  at: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  // Names tend to differ at their ends.
  for (let place = end - start - 1; place >= 0; place -= 1) {
    if (buffer[at + place] !== bytes[start + place]) return false;
  }
  return true;
}
