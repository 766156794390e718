/**
 * The one place where the bytes of a file that a person saved become text. UTF-8 and UTF-16 are read, with a byte order mark
 * or without; every line ends with one line feed, whatever the editor wrote. Anything else is refused by its name: what is
 * guessed at here would be a setting, a user or a password there.
 */
import { isUtf8 } from "node:buffer";
import { TextFileError, type TextFileProblem } from "./errors.ts";
import { fileKindOf } from "./file-kind.ts";
import { encodingOf, type TextEncoding } from "./text-encoding.ts";

const SAVE_AS_UTF8 = "save it as UTF-8";
/** Files that were joined have marks at the beginning of lines. */
const MARKS = /(^|\n)\ufeff+/g;
/** Ctrl-Z: `copy a+b c` of Windows ends a text with it. */
const END_OF_FILE = "\x1a";
// eslint-disable-next-line no-control-regex -- control characters are what is looked for
const CONTROLS_OF_BINARIES = /[\x01-\x08\x0e-\x1a\x1c-\x1f]/;

/**
 * The text of a file; `file` is how errors speak of it.
 * @throws TextFileError encoding, notText
 */
export function decodeText(bytes: Uint8Array, file: string): string {
  const view = viewOf(bytes);
  const kind = fileKindOf(view);
  if (kind !== null) {
    throw new TextFileError(file, {
      code: "notText",
      reason: `is ${kind.name}, not a text file`,
      fix: kind.id === "richText" ? "save it as plain text" : "name the text file itself",
    });
  }
  return plainLines(decode(view, file, "utf-8"));
}

/**
 * The same for forms in which only ASCII counts, as PEM: what stands beside it is for people, in whatever encoding they
 * had, and is taken as Latin-1 where it is not UTF-8.
 * @throws TextFileError encoding
 */
export function decodeAsciiForm(bytes: Uint8Array, file: string): string {
  return plainLines(decode(viewOf(bytes), file, "latin1"));
}

function viewOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function decode(bytes: Buffer, file: string, unmarked: "utf-8" | "latin1"): string {
  const encoding = encodingOf(bytes);
  if (encoding === "utf-32") {
    throw new TextFileError(file, {
      code: "encoding",
      reason: "is in UTF-32, which is not read",
      fix: SAVE_AS_UTF8,
    });
  }
  if (encoding !== "utf-8") return decodeUtf16(bytes, file, encoding);
  const zeroAt = bytes.indexOf(0);
  if (zeroAt !== -1) throw new TextFileError(file, zeroProblem(bytes, zeroAt));
  if (isUtf8(bytes)) return bytes.toString("utf8");
  if (unmarked === "latin1") return bytes.toString("latin1");
  throw new TextFileError(file, foreignProblem(bytes));
}

function decodeUtf16(bytes: Buffer, file: string, encoding: TextEncoding): string {
  const name = encoding.toUpperCase();
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new TextFileError(file, {
      code: "encoding",
      reason:
        `begins as ${name} but does not continue as such: it is truncated, or text in another ` +
        "encoding was appended",
      fix: SAVE_AS_UTF8,
    });
  }
  if (!text.includes("\0")) return text;
  throw new TextFileError(file, {
    code: "notText",
    reason: `begins as ${name} and holds null characters`,
    fix: SAVE_AS_UTF8,
  });
}

/** `>>` of Windows PowerShell adds UTF-16 to a file that is in something else. */
function zeroProblem(bytes: Buffer, zeroAt: number): TextFileProblem {
  const line = lineAt(bytes, zeroAt);
  return {
    code: "notText",
    reason: `holds a null byte in line ${line}: it is not a text file, or a part of it is UTF-16`,
    fix: SAVE_AS_UTF8,
    line,
  };
}

function foreignProblem(bytes: Buffer): TextFileProblem {
  const text = bytes.toString("latin1");
  const isText = !CONTROLS_OF_BINARIES.test(text);
  const lines = text.split(/\r\n|\r|\n/);
  const line = lines.findIndex((each) => !isUtf8(Buffer.from(each, "latin1"))) + 1;
  return isText
    ? {
        code: "encoding",
        reason: `is not UTF-8: line ${line} is in Windows-1252 ("ANSI") or another old encoding`,
        fix: SAVE_AS_UTF8,
        line,
      }
    : {
        code: "notText",
        reason: `is not a text file: line ${line} holds binary data`,
        fix: "name the text file itself",
        line,
      };
}

function lineAt(bytes: Buffer, at: number): number {
  return bytes.toString("latin1", 0, at).split(/\r\n|\r|\n/).length;
}

function plainLines(text: string): string {
  const lines = text.includes("\r") ? text.replaceAll(/\r\n?/g, "\n") : text;
  const unmarked = lines.includes("\ufeff") ? lines.replaceAll(MARKS, "$1") : lines;
  return unmarked.endsWith(END_OF_FILE) ? unmarked.slice(0, -1) : unmarked;
}
