/**
 * Parses numbers as Lua 5.1 does through C: surrounding white space, decimals, hexadecimals with a binary exponent,
 * `inf` and `nan`. A zero byte ends the string.
 */
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;
const HEXADECIMAL = /^([+-]?)0[xX]([\da-fA-F]*)(?:\.([\da-fA-F]*))?(?:[pP]([+-]?\d+))?$/;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;
const NOT_A_NUMBER = /^[+-]?nan(?:\(\w*\))?$/i;
const BLANKS_BEFORE = /^[ \t\n\v\f\r]+/;
const BLANKS = " \t\n\v\f\r";
const PLAIN_DIGITS_MAX = 15;
/** Powers of two up to this exponent, positive or negative, are normal doubles. */
const EXPONENT_MAX = 1000;

/** Returns undefined if the text is not a number. */
export function parseNumber(text: string): number | undefined {
  const plain = parsePlain(text);
  if (plain >= 0) return plain;
  const zero = text.indexOf("\0");
  let end = zero < 0 ? text.length : zero;
  while (end > 0 && BLANKS.includes(text[end - 1])) end--;
  const word = text.slice(0, end).replace(BLANKS_BEFORE, "");
  if (DECIMAL.test(word)) return Number(word);
  const hexadecimal = HEXADECIMAL.exec(word);
  if (hexadecimal !== null) return parseHexadecimal(hexadecimal);
  const infinite = INFINITE.exec(word);
  if (infinite !== null) return infinite[1] === "-" ? -Infinity : Infinity;
  return NOT_A_NUMBER.test(word) ? NaN : undefined;
}

/** The fast path for plain digits; otherwise returns -1. */
function parsePlain(text: string): number {
  const length = text.length;
  if (length === 0 || length > PLAIN_DIGITS_MAX) return -1;
  let value = 0;
  for (let at = 0; at < length; at++) {
    const digit = text.charCodeAt(at) - 48;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}

function parseHexadecimal([, sign, whole = "", fraction = "", exponent = "0"]: RegExpExecArray):
  | number
  | undefined {
  if (whole === "" && fraction === "") return undefined;
  const mantissa = Number(BigInt(`0x${whole}${fraction}`));
  let scale = Number(exponent) - fraction.length * 4;
  let value = sign === "-" ? -mantissa : mantissa;
  // Scales in steps, because the power of two alone may be out of range although the product is not.
  while (scale !== 0 && value !== 0 && Number.isFinite(value)) {
    const step = Math.max(-EXPONENT_MAX, Math.min(EXPONENT_MAX, scale));
    value *= 2 ** step;
    scale -= step;
  }
  return value;
}
