/**
 * Decodes user-written files. UTF-8 and UTF-16 are accepted with or without a byte order mark, and line endings become
 * `\n`. Other encodings are rejected, because a wrong guess would corrupt a setting, user name or password.
 */
import { isUtf8 } from "node:buffer";
import { TextFileError, type TextFileProblem } from "./errors.ts";
import { fileKindOf } from "./file-kind.ts";

const MARK_BYTES_MAX = 4;
/** The sample used to detect the encoding of a file without a byte order mark. */
const SAMPLE_BYTES = 4096;

const SAVE_AS_UTF8 = "save it as UTF-8";
/** Concatenated files have byte order marks at the start of later lines. */
const MARKS = /(^|\n)\ufeff+/g;
/** Ctrl-Z, which `copy a+b c` appends on Windows. */
const END_OF_FILE = "\x1a";
// eslint-disable-next-line no-control-regex -- control characters are what is looked for
const CONTROLS_OF_BINARIES = /[\x01-\x08\x0e-\x1a\x1c-\x1f]/;

/** `file` names the file in errors. @throws TextFileError encoding, notText */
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
 * Like `decodeText`, for formats such as PEM in which only ASCII matters. Falls back to Latin-1, because the
 * surrounding comments may have any encoding. @throws TextFileError encoding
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

/** In Windows PowerShell, `>>` appends UTF-16 whatever the file's encoding is. */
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

export type TextEncoding = "utf-8" | "utf-16le" | "utf-16be" | "utf-32";

/** Longest first, because the UTF-32LE mark begins with the UTF-16LE mark. */
const BYTE_ORDER_MARKS: readonly (readonly [string, TextEncoding])[] = [
  ["fffe0000", "utf-32"],
  ["0000feff", "utf-32"],
  ["efbbbf", "utf-8"],
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
];
const LATIN_LETTER_OF_UTF_32 = /^(?:000000(?!00)..|(?!00)..000000)/;

/** Detects the encoding from the byte order mark, or else from the pattern of zero bytes. */
function encodingOf(bytes: Buffer): TextEncoding {
  const start = bytes.toString("hex", 0, MARK_BYTES_MAX);
  const marked = BYTE_ORDER_MARKS.find(([mark]) => start.startsWith(mark));
  return marked === undefined ? unmarkedEncoding(bytes) : marked[1];
}

/**
 * In UTF-16, Latin characters have a zero byte, always in the same half of the code unit. A text counts as UTF-16 if at
 * least half of its units do and the other half is never zero.
 */
function unmarkedEncoding(bytes: Buffer): TextEncoding {
  if (LATIN_LETTER_OF_UTF_32.test(bytes.toString("hex", 0, 4))) return "utf-32";
  const length = Math.min(bytes.length, SAMPLE_BYTES);
  const zeros = [0, 0];
  for (let at = 0; at < length; at++) if (bytes[at] === 0) zeros[at & 1]++;
  const [even, odd] = zeros;
  const units = Math.floor(length / 2);
  if (even === 0 && odd > 0 && odd * 2 >= units) return "utf-16le";
  return odd === 0 && even > 0 && even * 2 >= units ? "utf-16be" : "utf-8";
}
