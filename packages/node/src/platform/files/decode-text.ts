/**
 * Decodes user-written files: UTF-8, or UTF-16 with a byte order mark. Line endings become `\n`. Other encodings are
 * rejected, because a wrong guess would corrupt a setting, user name or password.
 */
import { isUtf8 } from "node:buffer";
import { TextFileError, type TextFileProblem } from "./errors.ts";

const UTF_16_BY_MARK: Readonly<Record<string, string>> = { fffe: "UTF-16LE", feff: "UTF-16BE" };
/** Concatenated files have byte order marks at the start of later lines. */
const MARKS = /(^|\n)\ufeff+/g;
/** Ctrl-Z, which `copy a+b c` appends on Windows. */
const END_OF_FILE = "\x1a";

/**
 * `file` names the file in errors. Pass "latin1" for formats such as PEM in which only ASCII matters, because the
 * surrounding comments may have any encoding. @throws TextFileError encoding, notText
 */
export function decodeText(
  contents: Uint8Array,
  file: string,
  unmarked: "utf8" | "latin1" = "utf8",
): string {
  const bytes = Buffer.from(contents.buffer, contents.byteOffset, contents.length);
  const refuse = (code: TextFileProblem["code"], reason: string, line: number | null): Error =>
    new TextFileError(file, { code, reason, line, fix: "save it as UTF-8" });
  const utf16 = UTF_16_BY_MARK[bytes.toString("hex", 0, 2)];
  const isValid = utf16 !== undefined || isUtf8(bytes);
  let text: string;
  try {
    text =
      utf16 === undefined
        ? bytes.toString(isValid ? "utf8" : "latin1")
        : new TextDecoder(utf16, { fatal: true }).decode(bytes);
  } catch {
    const cause = "it is truncated, or text in another encoding was appended";
    throw refuse("encoding", `begins as ${utf16} but does not continue as such: ${cause}`, null);
  }
  text = text.replaceAll(/\r\n?/g, "\n");
  if (text.includes("\0")) {
    // In Windows PowerShell, `>>` appends UTF-16 whatever the file's encoding is.
    const line = text.slice(0, text.indexOf("\0")).split("\n").length;
    const cause = "it is not a text file, or has UTF-32, or UTF-16 without a byte order mark";
    throw refuse("notText", `holds a null byte in line ${line}: ${cause}`, line);
  }
  if (!isValid && unmarked === "utf8") {
    const line = text.split("\n").findIndex((each) => !isUtf8(Buffer.from(each, "latin1"))) + 1;
    const cause = `line ${line} is in Windows-1252 ("ANSI") or another old encoding, or is binary`;
    throw refuse("encoding", `is not UTF-8: ${cause}`, line);
  }
  text = text.replaceAll(MARKS, "$1");
  return text.endsWith(END_OF_FILE) ? text.slice(0, -1) : text;
}
