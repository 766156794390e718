/** Redis stores a string that is an integer as that integer. This writes its text again without creating a buffer. */

/** The longest text of a 64-bit integer. */
export const INTEGER_BYTES_MAX = 20;

const DIGIT_0 = 0x30;
const MINUS = 0x2d;

const TEXT = Buffer.alloc(INTEGER_BYTES_MAX);

/** Passes the integer on as a list element. */
export function visitInteger(
  value: number | bigint,
  visitor: { element(buffer: Buffer, start: number, end: number): void },
): void {
  visitor.element(TEXT, 0, writeInteger(TEXT, 0, value));
}

/** A `number` must fit 32 bits. Returns the end of the text. */
export function writeInteger(target: Buffer, at: number, value: number | bigint): number {
  if (typeof value === "bigint") return at + target.write(String(value), at, "latin1");
  let start = at;
  if (value < 0) target[start++] = MINUS;
  let rest = Math.abs(value) >>> 0;
  let end = start + 1;
  for (let power = 10; power <= rest; power *= 10) end += 1;
  for (let place = end - 1; place >= start; place -= 1) {
    target[place] = DIGIT_0 + (rest % 10);
    rest = (rest / 10) >>> 0;
  }
  return end;
}
