/**
 * Doubles as Redis prints them: the shortest digits that round-trip, with an exponent only in place of many
 * zeros.
 */

/** Trailing zeros that an integer may have without an exponent. */
const ZEROS_MAX = 7;
/** Decimal places that a number below 0.001 may have without an exponent. */
const PLACES_MAX = 6;
const SMALL_EXPONENT = 4;

/** Whether Redis and JavaScript both print the number with a point and no exponent. It may miss some. */
function isPlainFraction(value: number): boolean {
  const magnitude = Math.abs(value);
  if (magnitude < 1e-3 || Number.isInteger(value)) return false;
  if (magnitude < 1e4) return true;
  const text = String(magnitude);
  return text.length - 1 - text.indexOf(".") <= PLACES_MAX;
}

export function shortDecimal(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  if (isPlainFraction(value)) return String(value);
  const sign = value < 0 ? "-" : "";
  const [mantissa = "", power = "0"] = Math.abs(value).toExponential().split("e");
  const digits = mantissa.replace(".", "");
  const exponent = Number(power);
  const zeros = exponent + 1 - digits.length;
  if (zeros >= 0 && exponent < digits.length + ZEROS_MAX) {
    return sign + digits + "0".repeat(zeros);
  }
  if (zeros < 0 && (-zeros <= PLACES_MAX || Math.abs(exponent) < SMALL_EXPONENT)) {
    if (exponent < 0) return `${sign}0.${"0".repeat(-exponent - 1)}${digits}`;
    return `${sign}${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
  }
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : "";
  return `${sign}${digits[0]}${fraction}e${exponent < 0 ? "-" : "+"}${Math.abs(exponent)}`;
}
