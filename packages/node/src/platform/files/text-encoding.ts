/** Which of Unicode's forms a text is in: by its byte order mark, or without one where it is plain to see. */

export type TextEncoding = "utf-8" | "utf-16le" | "utf-16be" | "utf-32";

/** The longer ones first: that of UTF-32LE begins as that of UTF-16LE. */
const MARKS: readonly (readonly [string, TextEncoding])[] = [
  ["fffe0000", "utf-32"],
  ["0000feff", "utf-32"],
  ["efbbbf", "utf-8"],
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
];
const MARK_BYTES_MAX = 4;
const LATIN_LETTER_OF_UTF_32 = /^(?:000000(?!00)..|(?!00)..000000)/;
/** So much of a file without a mark is looked at. */
const SAMPLE_BYTES = 4096;

export function encodingOf(bytes: Buffer): TextEncoding {
  const start = bytes.toString("hex", 0, MARK_BYTES_MAX);
  const marked = MARKS.find(([mark]) => start.startsWith(mark));
  return marked === undefined ? unmarkedEncoding(bytes) : marked[1];
}

/**
 * Latin letters, digits and signs have a zero in one half of each unit of UTF-16, always the same half. A text in which
 * most units are such, and in which the other half is never zero, is nothing else.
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
