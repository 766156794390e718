import { expect, test } from "vitest";
import { Prng } from "../../../../../test/compat/prng.ts";
import { StringBuilder } from "../../../src/engine/lua/library/byte-strings.ts";
import { formatFixed, parseNumber } from "../../../src/engine/lua/numbers/number-text.ts";
import { CharacterFinder } from "../../../src/engine/lua/values/character-classes.ts";

test("StringBuilder gives the same result as string concatenation", () => {
  const prng = new Prng(1);
  for (const lengthMax of [3, 64, 70, 20_000]) {
    const builder = new StringBuilder();
    let expected = "";
    while (expected.length < 50_000) {
      const code = prng.below(256);
      const text = String.fromCharCode(code).repeat(prng.below(lengthMax + 1));
      builder.byte(code ^ 1);
      builder.text(`<${text}>`, 1, text.length + 1);
      expected += String.fromCharCode(code ^ 1) + text;
    }
    expect([builder.length, builder.finish()]).toEqual([expected.length, expected]);
  }
});

test("CharacterFinder finds the next matching character at any distance, or returns the text's length if there is none", () => {
  const finder = new CharacterFinder(/[,;]/);
  for (let distance = 0; distance < 40; distance++) {
    const text = `,${"x".repeat(distance)}`;
    expect([finder.find(text, 1), finder.find(`${text};x,`, 1)]).toEqual([
      text.length,
      text.length,
    ]);
  }
});

test("decimals are parsed to the nearest double", () => {
  const prng = new Prng(2);
  const digits = (): string =>
    Array.from({ length: prng.below(10) }, () => prng.below(10)).join("");
  for (let count = 0; count < 5000; count++) {
    const text = prng.pick(["", "-", "0"]) + digits() + prng.pick(["", ".", ".", ".."]) + digits();
    const isNumber = text !== "" && !Number.isNaN(Number(text));
    expect(parseNumber(text), text).toBe(isNumber ? Number(text) : undefined);
  }
});

test("the format %f rounds the exact value correctly, even close to a tie, and rounds ties to even", () => {
  const prng = new Prng(3);
  for (let count = 0; count < 5000; count++) {
    const precision = prng.below(25);
    const value = Number(`${prng.below(10 ** prng.below(10))}5e-${precision + 1}`);
    // `toFixed` is exact too and serves as the reference, except at exact ties, which it rounds up and not to even.
    const isTie = (value * 2 ** (precision + 1)) % 2 === 1;
    if (!isTie) expect(formatFixed(value, precision, false)).toBe(value.toFixed(precision));
  }
  expect([0.5, 1.5, 2.5].map((value) => formatFixed(value, 0, false))).toEqual(["0", "2", "2"]);
});
