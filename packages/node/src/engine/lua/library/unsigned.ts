const DIGITS = /^[ \t\n\v\f\r]*([+-]?)([\da-z]+)[ \t\n\v\f\r]*$/i;
const UNSIGNED_MAX = 2n ** 64n - 1n;

/** A text as C's `strtoul` reads it, in a base of 2 to 36: 64 bits, of which a minus takes the opposite. undefined when it is none. */
export function parseUnsigned(text: string, base: number): number | undefined {
  const found = DIGITS.exec(text.split("\0", 1)[0]);
  if (found === null) return undefined;
  const digits = base === 16 ? found[2].replace(/^0x(?=[\da-f])/i, "") : found[2];
  const scale = BigInt(base);
  let value = 0n;
  for (const digit of digits) {
    const amount = Number.parseInt(digit, 36);
    if (amount >= base) return undefined;
    if (value <= UNSIGNED_MAX) value = value * scale + BigInt(amount);
  }
  if (value > UNSIGNED_MAX) return Number(UNSIGNED_MAX);
  return Number(found[1] === "-" ? BigInt.asUintN(64, -value) : value);
}
