/**
 * The one place that reads a secret out of a file: one line, of which neither a byte order mark nor the line end is a
 * part. Errors say what is wrong and never what stands there; the bytes are wiped when their text was taken.
 */
import { decodeText } from "./decode-text.ts";
import { TextFileError, type TextFileProblem } from "./errors.ts";

export interface Secret {
  readonly text: string;
  /**
   * What was most likely not meant to be part of it, and may be all the same. A secret that is new is refused for it
   * (`readNewSecret`); one that already exists is tried, and this explains why it does not fit.
   */
  readonly doubt: Pick<TextFileProblem, "reason" | "fix"> | null;
}

/** Straight and typographic ones, as word processors put them. */
const QUOTES =
  /^(?:"[^]*"|'[^]*'|[\u201c\u201e\u201d][^]*[\u201c\u201d]|[\u2018\u201a\u2019][^]*[\u2018\u2019])$/;
const BLANK_AT_AN_END = /^\s|\s$/;
const CONTROL = /\p{Cc}/u;
/** Marks, zero-width spaces and marks of direction, as copied from web pages and certificate dialogues. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/;

/** In the order in which they are told. */
const DOUBTS: readonly (readonly [RegExp, string, string])[] = [
  [QUOTES, "holds a secret in quotes, which would be part of it", "remove the quotes"],
  [
    BLANK_AT_AN_END,
    "holds a secret with a space at one end, as `echo secret > file` of Windows leaves one",
    "remove the space",
  ],
  [CONTROL, "holds a secret with a control character or a tab in it", "write the secret again"],
  [INVISIBLE, "holds a secret with an invisible character in it", "type the secret again"],
];

/**
 * The secret in the bytes of a file, which are wiped; `file` is how errors speak of it. With `first` it is the first line,
 * whatever follows: OpenSSL takes passphrases so.
 * @throws TextFileError encoding, notText, empty, severalLines
 */
export function readSecret(
  bytes: Uint8Array,
  file: string,
  lines: "one" | "first" = "one",
): Secret {
  try {
    const text = decodeText(bytes, file);
    return secretOf(lines === "one" ? text : text.split("\n", 1)[0], file);
  } finally {
    bytes.fill(0);
  }
}

/**
 * The same for a secret that came as text, in a variable: shells and container tools leave line ends and quotes there too.
 * @throws TextFileError empty, severalLines
 */
export function secretOf(given: string, source: string): Secret {
  const text = withoutEmptyLines(given.replaceAll("\r\n", "\n"));
  if (text.trim() === "") {
    throw new TextFileError(source, {
      code: "empty",
      reason: text === "" ? "is empty" : "holds only whitespace",
      fix: "write the secret into it, on one line",
    });
  }
  if (/[\r\n]/.test(text)) {
    throw new TextFileError(source, {
      code: "severalLines",
      reason: "holds more than one line",
      fix: "keep only the line with the secret",
    });
  }
  const found = DOUBTS.find(([sign]) => sign.test(text));
  return { text, doubt: found === undefined ? null : { reason: found[1], fix: found[2] } };
}

/** Without the line end, and lines behind it in which nothing stands. Blanks on the line of the secret stay. */
function withoutEmptyLines(text: string): string {
  const end = text.indexOf("\n", text.trimEnd().length);
  return end === -1 ? text : text.slice(0, end);
}

/**
 * The same for a secret that is set with this: whoever could not mean it is asked first.
 * @throws TextFileError encoding, notText, empty, severalLines, doubtful
 */
export function readNewSecret(bytes: Uint8Array, file: string): string {
  const { text, doubt } = readSecret(bytes, file);
  if (doubt !== null) throw new TextFileError(file, { code: "doubtful", ...doubt });
  return text;
}
