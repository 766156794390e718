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
/** This many digits are an exact double, and so is the power of ten that divides them. */
const PLAIN_LENGTH_MAX = 15;
const MINUS = 45;
const POINT = 46;
/** Powers of two up to this exponent, positive or negative, are normal doubles. */
const EXPONENT_MAX = 1000;

/** Returns undefined if the text is not a number. */
export function parseNumber(text: string): number | undefined {
  const plain = parsePlain(text, 0, text.length);
  if (plain !== undefined) return plain;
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

/** Parses a short decimal without an exponent, such as -12.5. Returns undefined for any other text. */
export function parsePlain(text: string, start: number, end: number): number | undefined {
  if (end === start || end - start > PLAIN_LENGTH_MAX) return undefined;
  const first = text.charCodeAt(start) === MINUS ? start + 1 : start;
  let value = 0;
  // 0 until the point.
  let scale = 0;
  for (let at = first; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code >= 48 && code <= 57) {
      value = value * 10 + (code - 48);
      scale *= 10;
    } else if (code === POINT && scale === 0 && at > first) scale = 1;
    else return undefined;
  }
  if (scale > 1) value /= scale;
  if (first === start) return value;
  return first === end ? undefined : -value;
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
