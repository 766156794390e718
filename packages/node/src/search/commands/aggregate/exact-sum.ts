/** A sum of doubles without rounding errors, so that neither the order of the terms nor the sharding can change it. */
import { PRECISION, splitDouble, toDouble } from "../../../engine/lua/numbers/elementary.ts";
import { malformed, sentList, sentNumber, type Value } from "./values.ts";

/** The exponent of the square of the smallest double. */
const EXPONENT_MIN = -2148;

/** The sum is `#whole + #mantissa * 2 ** #exponent + #infinite`. */
export class ExactSum {
  /** Small integers add up here, which is much faster. */
  #whole = 0;
  #mantissa = 0n;
  #exponent = 0;
  /** The sum of the infinities and NaNs. */
  #infinite = 0;

  add(term: number): void {
    if (Number.isSafeInteger(term) && Number.isSafeInteger(this.#whole + term)) this.#whole += term;
    else if (Number.isSafeInteger(term)) this.#addScaled(BigInt(term), 0);
    else if (Number.isFinite(term)) {
      const { mantissa, exponent } = splitDouble(term);
      this.#addScaled(mantissa, exponent);
    } else this.#infinite += term;
  }

  addSquare(term: number): void {
    const square = term * term;
    if (!Number.isFinite(term) || (Number.isInteger(term) && Number.isSafeInteger(square))) {
      return this.add(square);
    }
    const { mantissa, exponent } = splitDouble(term);
    this.#addScaled(mantissa * mantissa, 2 * exponent);
  }

  get value(): number {
    return this.#infinite === 0 ? rounded(this.#scaled(), this.#exponent) : this.#infinite;
  }

  /** The sample variance of `count` terms, given the sum of their squares. */
  variance(squares: ExactSum, count: number): number {
    if (this.#infinite !== 0) return NaN;
    const spread = new ExactSum();
    spread.#addScaled(BigInt(count) * squares.#scaled(), squares.#exponent);
    spread.#addScaled(-(this.#scaled() ** 2n), 2 * this.#exponent);
    return spread.value / (count * (count - 1));
  }

  save(): Value {
    return [String(this.#scaled()), this.#exponent, this.#infinite];
  }

  /** @throws SearchError */
  merge(saved: Value): void {
    const [digits, given, infinite] = sentList(saved);
    const exponent = sentNumber(given);
    const isExponent = Number.isInteger(exponent) && exponent <= 0 && exponent >= EXPONENT_MIN;
    if (typeof digits !== "string" || !/^-?\d{1,1400}$/.test(digits) || !isExponent) malformed();
    this.#addScaled(BigInt(digits), exponent);
    this.#infinite += sentNumber(infinite);
  }

  #scaled(): bigint {
    return this.#mantissa + (BigInt(this.#whole) << BigInt(-this.#exponent));
  }

  #addScaled(mantissa: bigint, exponent: number): void {
    if (exponent < this.#exponent) {
      this.#mantissa <<= BigInt(this.#exponent - exponent);
      this.#exponent = exponent;
    }
    this.#mantissa += mantissa << BigInt(exponent - this.#exponent);
  }
}

function rounded(mantissa: bigint, exponent: number): number {
  return toDouble(mantissa, exponent + PRECISION) + 0;
}
