import { describe, expect, test } from "vitest";
import { gzipSync } from "node:zlib";
import { decodeText, TextFileError } from "../../../src/platform/files/index.ts";

const TEXT = "requirepass schön-geheim\nmaxclients 777\n";
const FILE = "/etc/ferrite.conf";

function utf16be(text: string): Buffer {
  return Buffer.from(text, "utf16le").swap16();
}

function utf32(text: string): Buffer {
  return Buffer.concat(Array.from(text, (each) => Buffer.from([each.charCodeAt(0), 0, 0, 0])));
}

function problemOf(work: () => unknown): TextFileError {
  try {
    work();
  } catch (error) {
    if (error instanceof TextFileError) return error;
    throw error;
  }
  throw new Error("it was taken");
}

describe("decodeText returns the same text for every format that editors and shells save", () => {
  test.each<[string, Buffer]>([
    ["UTF-8", Buffer.from(TEXT)],
    ["UTF-8 with a BOM (Notepad, Excel)", Buffer.from(`\ufeff${TEXT}`)],
    ["Windows line ends", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
    ["line ends of old Macs", Buffer.from(TEXT.replaceAll("\n", "\r"))],
    ["UTF-16LE with a BOM (PowerShell's >)", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
    [
      "UTF-16LE with a BOM and Windows line ends",
      Buffer.from(`\ufeff${TEXT}`.replaceAll("\n", "\r\n"), "utf16le"),
    ],
    ["UTF-16BE with a BOM", utf16be(`\ufeff${TEXT}`)],
    ["two files joined, each with a BOM", Buffer.from(`\ufeff${TEXT.replace("\n", "\r\n\ufeff")}`)],
    ["a trailing Ctrl-Z, as the Windows command copy a+b leaves", Buffer.from(`${TEXT}\x1a`)],
  ])("%s", (_form, bytes) => {
    expect(decodeText(bytes, FILE)).toBe(TEXT);
    expect(decodeText(bytes, FILE, "latin1")).toBe(TEXT);
  });
});

describe("decodeText refuses binary files and ambiguous encodings, and names the cause", () => {
  test.each<[string, Buffer, string, number | null]>([
    ["Windows-1252", Buffer.from(`a 1\r\n${TEXT}`, "latin1"), "line 2 is in Windows-1252", 2],
    ["UTF-32", Buffer.concat([Buffer.from("fffe0000", "hex"), utf32("a b")]), "UTF-32", 1],
    ["UTF-32 without a BOM", utf32(TEXT), "UTF-32", 1],
    ["a null byte", Buffer.from("a 1\nb 2\0\nc 3\n"), "null byte in line 2", 2],
    [
      "UTF-16 appended to UTF-8 (PowerShell's >>)",
      Buffer.concat([Buffer.from(`${TEXT}${TEXT}${TEXT}`), Buffer.from("port 1\r\n", "utf16le")]),
      "null byte in line 7",
      7,
    ],
    [
      "truncated UTF-16",
      Buffer.from(`\ufeff${TEXT}`, "utf16le").subarray(0, -1),
      "truncated",
      null,
    ],
    ["UTF-16LE without a BOM", Buffer.from(TEXT, "utf16le"), "without a byte order mark", 1],
    ["UTF-16BE without a BOM", utf16be(TEXT), "without a byte order mark", 1],
    ["a gzip archive", gzipSync(TEXT), "not a text file", 1],
    ["a Word document", Buffer.from("504b0304140006", "hex"), "not a text file", 1],
    ["a PKCS#12 file", Buffer.from("308209a1020103308209", "hex"), "binary", 1],
    ["a certificate in DER", Buffer.from("308203a1308202", "hex"), "binary", 1],
    ["random bytes", Buffer.from("0a91c3f00511ff", "hex"), "binary", 2],
  ])("%s", (_form, bytes, reason, line) => {
    const problem = problemOf(() => decodeText(bytes, FILE));
    expect(problem.message).toMatch(/^\/etc\/ferrite\.conf (?:is|holds|begins) .+; (?:save|name) /);
    expect(problem.reason).toContain(reason);
    expect(problem.line).toBe(line);
    expect(problem.message).not.toContain("geheim");
  });
});

test("An empty file is decoded as an empty string", () => {
  expect(decodeText(Buffer.alloc(0), FILE)).toBe("");
});

test("Text that is not UTF-8, such as a comment in a PEM file, is accepted when the caller allows Latin-1", () => {
  expect(decodeText(Buffer.from("Autorit\xe9\r\n-----", "latin1"), FILE, "latin1")).toBe(
    "Autorité\n-----",
  );
});
