import * as fc from "fast-check";
import { expect, test } from "vitest";
import { addExtended, formatHuman } from "../../../src/engine/commands/string/extended-float.ts";
import {
  FLOAT_BYTES_MAX,
  parseExtended,
} from "../../../src/engine/commands/string/extended-float-text.ts";

function sum(a: string, b: string): string {
  return formatHuman(addExtended(parseExtended(a)!, parseExtended(b)!)!);
}

test("Extended-precision floats add integers of up to 64 bits exactly", async () => {
  const integer = fc.bigInt({ min: -(2n ** 62n), max: 2n ** 62n });
  await fc.assert(
    fc.property(integer, integer, (a, b) => {
      expect(sum(String(a), String(b))).toBe(String(a + b));
    }),
  );
});

test("The addition of extended-precision floats is commutative", async () => {
  const float = fc.double({ noNaN: true, noDefaultInfinity: true, min: -1e300, max: 1e300 });
  await fc.assert(
    fc.property(float, float, (a, b) => {
      expect(sum(String(a), String(b))).toBe(sum(String(b), String(a)));
    }),
  );
});

test("The printed text of an extended-precision float is unchanged after it is parsed and printed again", async () => {
  const float = fc.double({ noNaN: true, noDefaultInfinity: true, min: -1e15, max: 1e15 });
  await fc.assert(
    fc.property(float, (value) => {
      const text = formatHuman(parseExtended(String(value))!);
      expect(formatHuman(parseExtended(text)!)).toBe(text);
    }),
  );
});

test("An extended-precision float has a 64-bit mantissa, and rounds ties to even", () => {
  // 2^64 + 1 lies halfway between 2^64 and 2^64 + 2, and 2^64 + 3 lies halfway between 2^64 + 2 and 2^64 + 4.
  expect(formatHuman(parseExtended("18446744073709551617")!)).toBe("18446744073709551616");
  expect(formatHuman(parseExtended("18446744073709551619")!)).toBe("18446744073709551620");
  expect(formatHuman(parseExtended("18446744073709551615")!)).toBe("18446744073709551615");
});

test("The smallest and the largest extended-precision float are parsed, and values outside that range are refused", () => {
  expect(parseExtended("3.6451995318824746e-4951")).toEqual({
    negative: false,
    mantissa: 1n,
    exponent: -16445,
  });
  expect(parseExtended("1.8e-4951")).toBeNull();
  expect(parseExtended("1.189731495357231765e4932")?.mantissa).toBe(2n ** 64n - 1n);
  expect(parseExtended("1.1897314953572317651e4932")).toBeNull();
});

test("A float's text may have at most FLOAT_BYTES_MAX bytes", () => {
  expect(parseExtended(`1.${"0".repeat(FLOAT_BYTES_MAX - 2)}`)).not.toBeNull();
  expect(parseExtended(`1.${"0".repeat(FLOAT_BYTES_MAX - 1)}`)).toBeNull();
});

test("Huge exponents are refused without being computed", () => {
  expect(parseExtended(`1e${"9".repeat(4000)}`)).toBeNull();
  expect(parseExtended(`1e-${"9".repeat(4000)}`)).toBeNull();
  expect(parseExtended(`0e${"9".repeat(4000)}`)?.mantissa).toBe(0n);
});

test("Adding infinities gives infinity if their signs match, and NaN otherwise", () => {
  const plus = parseExtended("inf")!;
  const minus = parseExtended("-inf")!;
  expect(addExtended(plus, plus)).toEqual(plus);
  expect(addExtended(plus, minus)).toBeNull();
  expect(addExtended(parseExtended("1")!, minus)).toEqual(minus);
});

test("The integer 2^n - 1 is parsed exactly for n from 50 to 64, but 2^1500 - 1 is rounded up to 2^1500", () => {
  for (let bits = 50n; bits <= 64n; bits++) {
    const text = String(2n ** bits - 1n);
    expect(formatHuman(parseExtended(text)!)).toBe(text);
  }
  expect(formatHuman(parseExtended(String(2n ** 1500n - 1n))!)).toBe(String(2n ** 1500n));
});
