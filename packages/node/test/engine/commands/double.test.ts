import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseDouble } from "../../../src/engine/commands/arguments/double.ts";

function parse(text: string): number {
  const bytes = Buffer.from(`<${text}>`, "latin1");
  return parseDouble(bytes, 1, bytes.length - 1);
}

test("Doubles in any decimal notation are parsed as JavaScript parses them", async () => {
  const sign = fc.constantFrom("", "-");
  const digits = fc.stringMatching(/^\d{0,12}$/);
  const point = fc.constantFrom("", ".");
  await fc.assert(
    fc.property(sign, digits, point, digits, (minus, whole, dot, fraction) => {
      const text = `${minus}${whole}${dot}${fraction}`;
      expect(parse(text)).toBe(/\d/.test(text) ? Number(text) : NaN);
    }),
  );
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => {
      expect(parse(String(value))).toBe(value + 0);
    }),
  );
});

test.each([
  ["inf", Infinity],
  ["+inf", Infinity],
  ["-inf", -Infinity],
  ["-ing", NaN],
  ["9007199254740991", 2 ** 53 - 1],
  ["9007199254740995", 2 ** 53 + 4],
  [".0000000000000000000007", 7e-22],
  ["-Infinity", -Infinity],
  ["0x1F", 31],
  ["-0x.8p1", -1],
  ["0x1p-1074", 5e-324],
  ["1e-400", NaN],
  ["1e400", NaN],
  ["0e-400", 0],
  ["0x1p2000", NaN],
  ["nan", NaN],
  ["", NaN],
  [".", NaN],
  ["-", NaN],
  ["+", NaN],
  [" 1", NaN],
  ["1 ", NaN],
  ["1.2.3", NaN],
  ["0x", NaN],
] as const)("The text %j is parsed as the double %d", (text, value) => {
  expect(parse(text)).toBe(value);
});

test("A million digits followed by a letter are rejected without backtracking", () => {
  expect(parse(`${"1".repeat(1e6)}x`)).toBeNaN();
  expect(parse(`${"0".repeat(1e6)}1.5`)).toBe(1.5);
});
