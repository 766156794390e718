/**
 * Splits PEM (RFC 7468) and DER files into blocks. Text around the blocks is ignored. A block is never skipped
 * silently, even if it is indented, joined into one line, or has literal `\n` escapes.
 */
import { decodeText, TextFileError } from "../files/index.ts";
import { certificateError, type CertificateErrorCode } from "./errors.ts";
import { containerAdvice, fileAdvice, type WantedContents } from "./file-advice.ts";
import { nameOf, sentenceOf, type RawFile } from "./read-files.ts";
import { DerReader, TAG } from "./der.ts";

/** One certificate, key or revocation list from a file. */
export interface PemBlock {
  /** "CERTIFICATE", "X509 CRL", "PRIVATE KEY" and so on. For a DER file, the equivalent PEM label. */
  readonly label: string;
  readonly headers: readonly string[];
  readonly der: Buffer;
}

/* Reads DER files. They have no label, so the type is inferred from the structure. */

const CONTEXT_0 = 0xa0;
const VERSION_OF_PKCS12 = 3;
/** Line endings that editors and shells append, and the Ctrl-Z of the Windows copy command. */
const PADDING: ReadonlySet<number> = new Set([0x0a, 0x0d, 0x1a]);

/** Returns null unless the entire file is DER, because text that begins with `0` also looks like DER at first. */
export function derBlocks(bytes: Buffer): readonly PemBlock[] | null {
  const parts = sequencesIn(bytes);
  if (parts === null || parts.length === 0) return null;
  return parts.map((der) => ({ label: labelOf(der), headers: [], der }));
}

function sequencesIn(bytes: Buffer): readonly Buffer[] | null {
  try {
    const parts: Buffer[] = [];
    for (let at = 0; at < bytes.length;) {
      const { whole } = new DerReader(bytes.subarray(at)).next(TAG.sequence);
      parts.push(whole);
      // Use the encoded length, because the last byte of a signature may look like padding.
      at += whole.length;
      while (PADDING.has(bytes[at])) at++;
    }
    return parts;
  } catch {
    return null;
  }
}

/** The label that the same bytes would have in PEM. */
function labelOf(der: Buffer): string {
  try {
    const parts = new DerReader(new DerReader(der).next(TAG.sequence).content);
    // ContentInfo { contentType, content }
    if (parts.nextTag === TAG.objectIdentifier) return "PKCS7";
    if (parts.nextTag === TAG.integer) return labelOfKey(parts);
    const first = parts.next(TAG.sequence).content;
    // EncryptedPrivateKeyInfo { algorithm, encryptedData }
    if (parts.nextTag === TAG.octetString) return "ENCRYPTED PRIVATE KEY";
    // SubjectPublicKeyInfo { algorithm, subjectPublicKey }
    return parts.nextTag === TAG.sequence ? labelOfSigned(first) : "PUBLIC KEY";
  } catch {
    return "UNKNOWN";
  }
}

/**
 *   PFX             { 3, SEQUENCE, .. }
 *   ECPrivateKey    { 1, OCTET STRING, .. }
 *   RSAPrivateKey   { 0, INTEGER, .. }
 *   PrivateKeyInfo  { 0 or 1, SEQUENCE, .. }
 */
function labelOfKey(parts: DerReader): string {
  const [version] = parts.next(TAG.integer).content;
  if (version === VERSION_OF_PKCS12) return "PKCS12";
  if (parts.nextTag === TAG.octetString) return "EC PRIVATE KEY";
  return parts.nextTag === TAG.integer ? "RSA PRIVATE KEY" : "PRIVATE KEY";
}

/**
 *   TBSCertificate            { [0] version, .. }                          of version 3
 *                             { serial, algorithm, issuer, validity, .. }  of version 1
 *   TBSCertList               { version?, algorithm, issuer, time, .. }
 *   CertificationRequestInfo  { version, subject, key, [0] attributes }
 */
function labelOfSigned(content: Buffer): string {
  const body = new DerReader(content);
  if (body.nextTag === CONTEXT_0) return "CERTIFICATE";
  body.optional(TAG.integer);
  body.next(TAG.sequence);
  body.next(TAG.sequence);
  if (body.nextTag === CONTEXT_0) return "CERTIFICATE REQUEST";
  return body.nextTag === TAG.sequence ? "CERTIFICATE" : "X509 CRL";
}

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
  const advice = containerAdvice(file, wanted);
  if (advice !== null) throw certificateError(MALFORMED[wanted], advice);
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
    const text = decodeText(file.bytes, nameOf(file), "latin1");
    return /-----\\+[rn]/.test(text) ? text.replaceAll(WRITTEN_LINE_ENDS, "\n") : text;
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw certificateError(MALFORMED[wanted], sentenceOf(error));
  }
}
