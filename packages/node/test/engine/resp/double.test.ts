import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatDouble, formatFixed } from "../../../src/engine/resp/double.ts";

test.each([
  [0, "0"],
  [-0, "-0"],
  [1, "1"],
  [3.5, "3.5"],
  [0.1, "0.10000000000000001"],
  [1e16, "10000000000000000"],
  [1e17, "1e+17"],
  [123456789012345680, "1.2345678901234568e+17"],
  [0.0001, "0.0001"],
  [0.00001, "1.0000000000000001e-05"],
  [5e-324, "4.9406564584124654e-324"],
  [1.7976931348623157e308, "1.7976931348623157e+308"],
  [-2.5, "-2.5"],
  [Infinity, "inf"],
  [-Infinity, "-inf"],
  [NaN, "nan"],
  // The exact value 0.100002288818359375 is a tie after 17 significant digits, and is rounded up to the even digit.
  [26215 / 262144, "0.10000228881835938"],
  // The exact value 0.100009918212890625 is also a tie, and is rounded down because its 17th digit is already even.
  [26217 / 262144, "0.10000991821289062"],
] as const)("%d is printed as C prints it with %%.17g: %s", (value, text) => {
  expect(formatDouble(value)).toBe(text);
});

test("A printed double reads back as itself", async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => {
      expect(Number(formatDouble(value))).toBe(value);
    }),
  );
});

test.each([
  [0.125, 2, "0.12"],
  [0.375, 2, "0.38"],
  [-0.125, 2, "-0.12"],
  [1.005, 2, "1.00"],
  [10.752200782299042, 17, "10.75220078229904175"],
  [2 ** -18, 17, "0.00000381469726562"],
  [3 * 2 ** -18, 17, "0.00001144409179688"],
  [0, 4, "0.0000"],
  [1e21, 2, "1000000000000000000000.00"],
  [Infinity, 6, "inf"],
] as const)("%d with %d decimals is printed as by C's printf", (value, digits, text) => {
  expect(formatFixed(value, digits)).toBe(text);
});
