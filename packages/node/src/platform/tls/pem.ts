/**
 * Splits PEM (RFC 7468) and DER files into blocks. Text around the blocks is ignored. A block is never skipped
 * silently, even if it is indented, joined into one line, or has literal `\n` escapes.
 */
import { decodeAsciiForm, fileKindOf, TextFileError } from "../files/index.ts";
import { derBlocks } from "./der-files.ts";
import { certificateError, type CertificateErrorCode } from "./errors.ts";
import { fileAdvice, type WantedContents } from "./file-advice.ts";
import { nameOf, sentenceOf, type RawFile } from "./read-files.ts";
import type { PemBlock } from "./pem-block.ts";

const BLOCK = /-----BEGIN ([A-Z0-9# ]+)-----([^]*?)-----END \1-----/g;
/** Also matches typographic or missing dashes, so that a mangled block is an error instead of being skipped. */
const BEGINNING = /[-\u0096\u0097\u2010-\u2015]BEGIN [A-Z0-9# ]+[-\u0096\u0097\u2010-\u2015]/g;
const WRITTEN_LINE_ENDS = /(?<!\\)(?:\\+r)?\\+n/g;
/** Keys in OpenSSL's legacy format have headers before the base64: "Proc-Type: 4,ENCRYPTED". */
const HEADER = /^[ \t]*[A-Za-z0-9-]+:.*$/gm;
const LINE_CHARACTERS = /.{1,64}/g;

const MALFORMED: Readonly<Record<WantedContents, CertificateErrorCode>> = {
  certificate: "malformedCertificate",
  authority: "malformedCertificate",
  key: "malformedKey",
  list: "badRevocationList",
  anything: "malformedCertificate",
};

/**
 * Returns all blocks, provided that at least one has a wanted label. @throws CertificateError malformedCertificate,
 * malformedKey, badRevocationList
 */
export function blocksOf(
  file: RawFile,
  wanted: WantedContents,
  isWanted: (label: string) => boolean,
): readonly PemBlock[] {
  const blocks = derBlocks(file.bytes) ?? pemBlocks(file, wanted);
  if (blocks.some(({ label }) => isWanted(label))) return blocks;
  throw certificateError(MALFORMED[wanted], fileAdvice(file, wanted, blocks[0]?.label ?? null));
}

/** Formats a block as standard PEM, for OpenSSL. */
export function pemText({ label, headers, der }: PemBlock): string {
  const lines = der.toString("base64").match(LINE_CHARACTERS) ?? [];
  const head = headers.length === 0 ? [] : [...headers, ""];
  return [`-----BEGIN ${label}-----`, ...head, ...lines, `-----END ${label}-----`, ""].join("\n");
}

function pemBlocks(file: RawFile, wanted: WantedContents): readonly PemBlock[] {
  const kind = fileKindOf(file.bytes);
  if (kind !== null && (kind.id !== "webPage" || !file.bytes.includes("-----BEGIN "))) {
    throw certificateError(MALFORMED[wanted], fileAdvice(file, wanted, kind));
  }
  const text = asciiOf(file, wanted);
  const blocks = [...text.matchAll(BLOCK)].map(([, label, body]) => blockOf(label, body));
  if ((text.match(BEGINNING)?.length ?? 0) === blocks.length) return blocks;
  const problem = "is truncated or corrupt: a PEM block has no matching END line";
  throw certificateError(MALFORMED[wanted], `${nameOf(file)} ${problem}.`);
}

function blockOf(label: string, body: string): PemBlock {
  // A fast path for revocation lists, which can have a hundred thousand lines and no headers.
  const headers = body.includes(":") ? [...body.matchAll(HEADER)].map(([line]) => line.trim()) : [];
  const base64 = headers.length === 0 ? body : body.replaceAll(HEADER, "");
  return { label, headers, der: Buffer.from(base64, "base64") };
}

function asciiOf(file: RawFile, wanted: WantedContents): string {
  try {
    const text = decodeAsciiForm(file.bytes, nameOf(file));
    return /-----\\+[rn]/.test(text) ? text.replaceAll(WRITTEN_LINE_ENDS, "\n") : text;
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw certificateError(MALFORMED[wanted], sentenceOf(error));
  }
}
