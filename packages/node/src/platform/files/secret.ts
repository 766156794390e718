/**
 * Reads a one-line secret, without its byte order mark or line ending. Errors never quote it, and its bytes are wiped
 * after decoding.
 */
import { decodeText } from "./decode-text.ts";
import { TextFileError, type TextFileProblem } from "./errors.ts";

export interface Secret {
  readonly text: string;
  /**
   * Describes characters that are probably unintended. `readNewSecret` rejects such a secret. An existing secret is
   * tried as it is, and this explains a failure.
   */
  readonly doubt: Pick<TextFileProblem, "reason" | "fix"> | null;
}

/** Straight and typographic quotes around the whole text. */
const QUOTES =
  /^(?:"[^]*"|'[^]*'|[\u201c\u201e\u201d][^]*[\u201c\u201d]|[\u2018\u201a\u2019][^]*[\u2018\u2019])$/;
const BLANK_AT_AN_END = /^\s|\s$/;
const CONTROL = /\p{Cc}/u;
/** Byte order marks, zero-width spaces and direction marks, as copied from web pages and certificate dialogs. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/;

/** The first match is reported. */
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
 * Wipes `bytes`. `file` names the file in errors. With "first", later lines are ignored, as OpenSSL does for
 * passphrases. @throws TextFileError encoding, notText, empty, severalLines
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
 * Like `readSecret`, for text such as an environment variable, in which shells and container tools also leave line
 * endings and quotes. @throws TextFileError empty, severalLines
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

/** Strips the line ending and trailing blank lines. Spaces on the secret's own line stay. */
function withoutEmptyLines(text: string): string {
  const end = text.indexOf("\n", text.trimEnd().length);
  return end === -1 ? text : text.slice(0, end);
}

/**
 * Reads a secret that is being defined, and rejects one with suspicious characters. @throws TextFileError encoding,
 * notText, empty, severalLines, doubtful
 */
export function readNewSecret(bytes: Uint8Array, file: string): string {
  const { text, doubt } = readSecret(bytes, file);
  if (doubt !== null) throw new TextFileError(file, { code: "doubtful", ...doubt });
  return text;
}
