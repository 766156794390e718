/** Recognizes common non-text files by their first bytes, for error messages. */

export type FileKindId =
  | "pkcs12"
  | "der"
  | "javaKeyStore"
  | "richText"
  | "webPage"
  | "archive"
  | "document"
  | "image"
  | "program";

export interface FileKind {
  readonly id: FileKindId;
  /** With its article: "a gzip archive". */
  readonly name: string;
}

/** Signatures in hexadecimal, where `..` is any byte. They are long enough that no password matches by chance. */
const BEGINNINGS: readonly (readonly [string, FileKindId, string])[] = [
  ["1f8b", "archive", "a gzip archive"],
  ["504b0304", "archive", "a zip archive (or a document of Word or Excel)"],
  ["504b0506", "archive", "an empty zip archive"],
  ["377abcaf271c", "archive", "a 7-Zip archive"],
  ["fd377a585a00", "archive", "an xz archive"],
  ["28b52ffd", "archive", "a Zstandard archive"],
  ["425a68..314159265359", "archive", "a bzip2 archive"],
  ["255044462d3.", "document", "a PDF document"],
  ["d0cf11e0a1b11ae1", "document", "a document of an older Office"],
  ["53514c69746520666f726d6174203300", "document", "an SQLite database"],
  ["7b5c727466", "richText", "a rich text document (RTF)"],
  ["89504e470d0a1a0a", "image", "a PNG image"],
  ["ffd8ff", "image", "a JPEG image"],
  ["7f454c46", "program", "a program (ELF)"],
  ["feedfeed", "javaKeyStore", "a Java key store (JKS)"],
  ["cececece", "javaKeyStore", "a Java key store (JCEKS)"],
  // A SEQUENCE that begins with the version 3, then another SEQUENCE: PFX of RFC 7292, in DER or BER.
  ["3080020103", "pkcs12", "a PKCS#12 file (.p12, .pfx)"],
  ["3082....020103", "pkcs12", "a PKCS#12 file (.p12, .pfx)"],
  ["3083......020103", "pkcs12", "a PKCS#12 file (.p12, .pfx)"],
  ["3082....30", "der", "in DER form"],
  ["3082....02", "der", "in DER form"],
  ["3082....06", "der", "in DER form"],
  ["3083......30", "der", "in DER form"],
  ["3081..02", "der", "in DER form"],
  ["3080", "der", "in DER form"],
];
const BEGINNING_BYTES_MAX = 16;
const WEB_PAGE = /^\s*<(?:!doctype html|html|head)\b/i;
const WEB_PAGE_BYTES_MAX = 256;

/** Returns null for an unrecognized file, which is probably text. */
export function fileKindOf(bytes: Uint8Array): FileKind | null {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const start = view.toString("hex", 0, BEGINNING_BYTES_MAX);
  for (const [beginning, id, name] of BEGINNINGS) {
    if (matches(start, beginning)) return { id, name };
  }
  const isWebPage = WEB_PAGE.test(view.toString("latin1", 0, WEB_PAGE_BYTES_MAX));
  return isWebPage ? { id: "webPage", name: "a web page (HTML)" } : null;
}

function matches(start: string, beginning: string): boolean {
  if (start.length < beginning.length) return false;
  for (let at = 0; at < beginning.length; at++) {
    if (beginning[at] !== "." && beginning[at] !== start[at]) return false;
  }
  return true;
}
