import { describe, expect, test } from "vitest";
import { readNewSecret, readSecret, TextFileError } from "../../../src/platform/files/index.ts";

const SECRET = "s3cret wörd";
const FILE = "/run/secrets/password";

describe("A secret is the same however its file was saved", () => {
  test.each<[string, string, BufferEncoding]>([
    ["without a line end", SECRET, "utf8"],
    ["with LF", `${SECRET}\n`, "utf8"],
    ["with CRLF", `${SECRET}\r\n`, "utf8"],
    ["with trailing empty lines", `${SECRET}\n\n  \n`, "utf8"],
    ["with CR", `${SECRET}\r`, "utf8"],
    ["with a byte order mark", `\ufeff${SECRET}\r\n`, "utf8"],
    ["in UTF-16", `\ufeff${SECRET}\r\n`, "utf16le"],
  ])("%s", (_form, text, encoding) => {
    const bytes = Buffer.from(text, encoding);
    expect(readNewSecret(bytes, FILE)).toBe(SECRET);
    expect(bytes.every((byte) => byte === 0)).toBe(true);
  });
});

test("A secret may begin with the magic bytes of an archive or document", () => {
  for (const secret of ["BZhx8Qm4", "PKcs12", "%PDF-ish", "7z", "Rar!", "0\u0301", "<htm"]) {
    expect(readNewSecret(Buffer.from(`${secret}\n`), FILE)).toBe(secret);
  }
});

describe("A file that does not hold exactly one line with a secret is refused", () => {
  test.each([
    ["an empty file", "", "is empty"],
    ["a line end only", "\r\n", "is empty"],
    ["an empty first line", `\n${SECRET}\n`, "more than one line"],
    ["whitespace", " \t \n", "only whitespace"],
    ["two lines", `${SECRET}\nmore\n`, "more than one line"],
  ])("%s", (_form, text, reason) => {
    const bytes = Buffer.from(text);
    expect(() => readSecret(bytes, FILE)).toThrow(`${FILE} `);
    expect(() => readSecret(Buffer.from(text), FILE)).toThrow(reason);
    expect(bytes.every((byte) => byte === 0)).toBe(true);
  });
});

describe("A likely mistake is refused in a new secret, and causes a warning in an existing one", () => {
  test.each([
    ["quotes", `"${SECRET}"`, "quotes"],
    ["curly quotes from a word processor", `\u201c${SECRET}\u201d`, "quotes"],
    ["the trailing space from `echo secret > file`", `${SECRET} `, "space"],
    ["a tab copied from a spreadsheet", `bob\t${SECRET}`, "tab"],
    ["a terminal escape sequence", `\x1b[200~${SECRET}`, "control character"],
    ["a zero-width space of a web page", `s3cret\u200bwörd`, "invisible"],
  ])("%s", (_form, text, reason) => {
    const { text: kept, doubt } = readSecret(Buffer.from(`${text}\n`), FILE);
    expect(kept).toBe(text);
    expect(doubt?.reason).toContain(reason);
    const refused = (): string => readNewSecret(Buffer.from(`${text}\n`), FILE);
    expect(refused).toThrow(TextFileError);
    expect(refused).toThrow(reason);
    expect(refused).not.toThrow("s3cret");
  });

  test("Quotes inside a secret are part of it", () => {
    expect(readNewSecret(Buffer.from(`it's "so"\n`), FILE)).toBe(`it's "so"`);
  });
});
