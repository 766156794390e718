/** Tests that the numbers of an embedding are parsed correctly in any JSON notation. */
import { array, assert, constantFrom, double, integer, property, tuple } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../../test/depth.ts";
import { DIMENSIONS_MAX } from "../../../../src/search/semantic-cache/entry-record.ts";
import { parseBody } from "../../../../src/server/http/semantic-cache/parse-body.ts";

const FORMS: readonly ((number: number, digits: number) => string)[] = [
  (number) => String(number),
  (number, digits) => number.toFixed(digits),
  (number, digits) => `${number.toFixed(digits + 1)}${"0".repeat(digits)}`,
  (number, digits) => number.toExponential(digits),
  (number) => String(Math.fround(number)),
];

describe("a JSON list of numbers", () => {
  /** Parses `text` as the rest of an embedding list after its "[". Returns null if the resulting body is not JSON. */
  function read(text: string): readonly number[] | null {
    try {
      const body = parseBody(Buffer.from(`{"embedding":[${text}}`, "latin1"));
      return [...Float32Array.from((body as { embedding: number[] }).embedding)];
    } catch (error) {
      if (error instanceof SyntaxError) return null;
      throw error;
    }
  }

  it("is parsed to the same numbers as with JSON.parse, within 32-bit precision", async () => {
    const number = tuple(
      double({ min: -1, max: 1, noNaN: true }),
      integer({ min: 0, max: 20 }),
      constantFrom(...FORMS),
    ).map(([value, digits, print]) => print(value, digits));
    const separator = constantFrom(",", ", ", " ,", ",\r\n  ");
    await assert(
      property(array(number, { minLength: 1, maxLength: 40 }), separator, (texts, between) => {
        const text = `${texts.join(between)}]`;
        const found = read(`${text},"more":[0.5]`);
        expect(found, text).not.toBeNull();
        const exact = (JSON.parse(`[${text}`) as number[]).map(Math.fround);
        expect(found).toHaveLength(exact.length);
        for (const [at, wanted] of exact.entries()) {
          // The parser drops excess digits, so a number near the midpoint of two 32-bit floats may round the other way. The test
          // allows that difference.
          const allowed = Math.max(Math.abs(wanted) * 2 ** -23, 2 ** -149);
          expect(Math.abs(found![at] - wanted), texts[at]).toBeLessThanOrEqual(allowed);
        }
      }),
      { numRuns: scaled(500) },
    );
  });

  it("is refused if it is malformed or unterminated, and is never truncated", () => {
    for (const text of ["", "0.5", "0.5,]", "0.5 0.5]", "0.5;0.5]", "0.]", "0.5x]", "00.5]"]) {
      expect(read(text), text).toBeNull();
    }
    const most = Array(DIMENSIONS_MAX).fill("0.25").join(",");
    expect(read(`${most}]`)).toHaveLength(DIMENSIONS_MAX);
    expect(read(`${most},0.25]`)).toHaveLength(DIMENSIONS_MAX + 1);
    expect(read("]")).toEqual([]);
  });

  it("may contain numbers with many trailing zeros, or many zeros after the decimal point", () => {
    for (let count = 1; count <= 70; count++) {
      for (const text of [`0.75${"0".repeat(count)}`, `-0.${"0".repeat(count)}375`]) {
        expect(read(`${text},0.5]`), text).toEqual([Math.fround(Number(text)), 0.5]);
      }
    }
  });

  it("is refused if a number contains any byte other than a digit, a comma or an exponent marker after its decimal point", () => {
    for (let byte = 0; byte < 256; byte++) {
      for (const before of [1, 15, 16, 31]) {
        const sign = String.fromCharCode(byte);
        const found = read(`0.${"1".repeat(before)}${sign}1]`);
        expect(found !== null, `${byte} behind ${before}`).toBe(/[\d,eE]/.test(sign));
      }
    }
  });

  it("may contain any number of elements in exponent notation", () => {
    for (const count of [1, 64, 65, 66, 500]) {
      expect(read(`${Array(count).fill("25e-2").join(",")}]`)).toEqual(Array(count).fill(0.25));
    }
  });

  it("may be longer than the parser's buffer", () => {
    const text = `0.5${"0".repeat(300_000)},-0.25]`;
    expect(read(text)).toEqual([0.5, -0.25]);
  });
});
