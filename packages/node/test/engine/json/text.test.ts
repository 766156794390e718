import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { JsonError, numberOf, parseJson, printJson } from "../../../src/engine/json/index.ts";
import { DOCUMENT_BYTES_MAX } from "../../../src/engine/json/limits.ts";
import { printReply } from "../../../src/engine/json/printer.ts";

const compact = (text: string | Buffer): string =>
  printJson(parseJson(Buffer.from(text))).toString();

describe("JSON text", () => {
  it.each([
    '{"2":0,"1":0,"__proto__":0,"":{}}',
    "[9007199254740993,-9223372036854775808,18446744073709551615]",
    "[1,1.0,-0.0,0.00001,1e-6,1000000000000000.0,1e16,-1.5e300,5e-324]",
    String.raw`"é😀\"\\\b\f\n\r\t\u0000\u001f"`,
  ])("is preserved: %s", (text) => {
    expect(compact(text)).toBe(text);
  });

  it.each([
    [' { "a" :\t1 ,\r\n"b":2,"a":3 } ', '{"a":3,"b":2}'],
    ["[1E2,1.50,-0,18446744073709551616]", "[100.0,1.5,-0.0,1.8446744073709552e19]"],
    [String.raw`"\u00E9\u20ac\ud83d\ude00\/"`, '"é€😀/"'],
  ])("is normalised: %s", (text, expected) => {
    expect(compact(text)).toBe(expected);
  });

  it.each([
    ["", "EOF while parsing a value at line 1 column 0"],
    ["[1,\n x]", "expected value at line 2 column 2"],
    ["1 2", "trailing characters"],
    ["{a:1}", "key must be a string"],
    ["[[1], \n]", "trailing comma at line 2 column 1"],
    ['[{"a":1,}]', "trailing comma at line 1 column 9"],
    [`[${"0.125,".repeat(20)}]`, "trailing comma"],
    ["[,]", "expected value"],
    ['[{"a":]', "expected value"],
    ["{,}", "key must be a string"],
    ["\ufeff{}", "byte order mark"],
    [Buffer.from("\ufeff{}", "utf16le"), "byte order mark"],
    [Buffer.from("\ufeff{}", "utf16le").swap16(), "byte order mark"],
    ["01", "invalid number"],
    ["1.", "invalid number"],
    ["1e999", "number out of range"],
    ['"a', "EOF while parsing a string"],
    ['"\n"', "control character"],
    [String.raw`"\ud83d"`, "invalid escape"],
    [Buffer.of(0x22, 0xff, 0x22), "not valid UTF-8"],
    ["[".repeat(129), "at most 128 levels"],
    [`{"${"a".repeat(16_384)}":1}`, "limit of 16383 bytes"],
  ])(
    "is refused, with the reason, if it is invalid or exceeds a limit (case %#)",
    (text, reason) => {
      expect(() => compact(text)).toThrow(JsonError);
      expect(() => compact(text)).toThrow(reason);
    },
  );

  it.each(["0.5", "1.0", "1", "-0.0", "2e-6", "9007199254740993"])(
    "is preserved if a long array of floats contains %s",
    (number) => {
      const text = `[${"-0.125,".repeat(600)}${number},0.25]`;
      expect(compact(text)).toBe(text);
    },
  );

  it.each(["1e999", "1..2", ""])("is refused if a long array of floats ends in '%s'", (number) => {
    expect(() => compact(`[${"0.125,".repeat(20)}${number}]`)).toThrow(JsonError);
  });

  it("is limited to 64 MiB when it is parsed, and to 256 MiB when it is printed as a reply", () => {
    expect(() => parseJson(Buffer.alloc(DOCUMENT_BYTES_MAX + 1))).toThrow("limit of 64 MiB");
    const layout = { indent: "", space: "", newline: "x".repeat(2 ** 28) };
    expect(() => printReply([1], layout, () => undefined)).toThrow("limit of 256 MiB");
  });

  it("keeps its value, as JSON.parse sees it, when it is parsed and printed again", async () => {
    const property = fc.property(fc.json({ stringUnit: "grapheme" }), (text) => {
      expect(JSON.parse(compact(text))).toEqual(JSON.parse(text));
    });
    await fc.assert(property, { numRuns: scaled(1000) });
  });

  it("has its decimal numbers parsed to the nearest double", async () => {
    const digits = fc.stringMatching(/^-?(0|[1-9]\d{0,9})\.\d{1,12}$/);
    const property = fc.property(digits, (text) => {
      expect(numberOf(parseJson(Buffer.from(text)))).toBe(Number(text));
    });
    await fc.assert(property, { numRuns: scaled(2000) });
  });
});
