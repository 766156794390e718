import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readLines } from "../../../src/config/file/conf-file.ts";
import { joinWords, readWords } from "../../../src/config/words.ts";

function splitWords(line: string): string[] | null {
  const read = readWords(line);
  return read.ok ? read.words.map(({ text }) => text) : null;
}

describe("the redis.conf syntax", () => {
  it.each<[string, string[] | null]>([
    ["port 6379", ["port", "6379"]],
    ["bind\t127.0.0.1   ::1", ["bind", "127.0.0.1", "::1"]],
    ['save ""', ["save", ""]],
    [String.raw`a "x \"y\" \n\t\x41\q"`, ["a", 'x "y" \n\tAq']],
    [String.raw`a 'it\'s \n'`, ["a", String.raw`it's \n`]],
    [String.raw`a "\xc3\xa4-pass" "\xe4"`, null],
    [String.raw`a "\xc3\xa4-pass" "ü\xF0\x9f\x98\x80"`, ["a", "ä-pass", "ü😀"]],
    ['pre"fix"', ["prefix"]],
    ["a # b", ["a", "#", "b"]],
    ['a "b', null],
    ["a 'b", null],
    ['a "b"c', null],
    [String.raw`a "b\"`, null],
    ["", []],
  ])("splits the line %j into %j", (line, words) => {
    expect(splitWords(line)).toEqual(words);
  });

  it("skips comments, blank lines, carriage returns and a byte order mark", () => {
    const lines = readLines("\uFEFF# head\r\n\r\n   \n  # more\nport 1\r\ndir x");
    expect([...lines]).toMatchObject([
      { name: "port", words: [{ text: "1" }], line: 5 },
      { name: "dir", words: [{ text: "x" }], line: 6 },
    ]);
  });

  it("reports an invalid line with its number, and reads the other lines", () => {
    expect([...readLines('port 1\nx "y\ndir z')]).toMatchObject([
      { name: "port", line: 1 },
      { problem: "unbalanced quotes", line: 2 },
      { name: "dir", line: 3 },
    ]);
  });

  it("reads arbitrary text without throwing, and reports only existing line numbers", async () => {
    const piece = fc.oneof(
      fc.constantFrom('"', "'", "\\", "\\x", "\n", "\r", " ", "#", "port"),
      fc.string({ unit: "binary", maxLength: 8 }),
    );
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 20 }), (pieces) => {
        const content = pieces.join("");
        const lines = content.split("\n").length;
        const numbers = [...readLines(content)].map(({ line }) => line);
        expect(numbers.filter((line) => line < 1 || line > lines)).toEqual([]);
      }),
    );
  });

  it("reads words back unchanged, whether they were escaped byte by byte or written by joinWords", async () => {
    const escape = (word: string): string => {
      const bytes = [...Buffer.from(word, "utf8")];
      return `"${bytes.map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("")}"`;
    };
    const word = fc.string({ unit: "binary" }).filter((text) => text.isWellFormed());
    await fc.assert(
      fc.property(fc.array(word), (words) => {
        expect(splitWords(words.map(escape).join(" "))).toEqual(words);
        expect(splitWords(joinWords(words))).toEqual(words);
      }),
    );
  });
});
