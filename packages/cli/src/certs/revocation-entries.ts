/**
 * Encodes and decodes the entries of a revocation list. The certificate library takes 0.1 s per thousand entries and
 * reads at most 2,500, so a CA would eventually be unable to revoke. The library therefore handles only the frame,
 * which is the list without its entries.
 *
 *   CertificateList { tbsCertList { version?, algorithm, issuer, thisUpdate, nextUpdate?,
 *                                   { entry, ... }?, [0] extensions? },
 *                     algorithm, signature }
 *   entry           { serial INTEGER, date Time, extensions { { 2.5.29.21, OCTET STRING { ENUMERATED } }, ... }? }
 */
import { DerReader, TAG } from "@ferrite/node/certificates";
import * as x509 from "./x509.ts";

/**
 * DER integers for the CRL number, an extension that the certificate library lacks (RFC 5280, 5.2.3: non-negative, at
 * most 20 bytes).
 *
 *   +------+--------+----------------------------------------------+
 *   | 0x02 | length | big-endian, first bit 0                      |
 *   +------+--------+----------------------------------------------+
 */
const INTEGER_TAG = 0x02;
const BYTES_MAX = 20;
export const DER_INTEGER_MAX: bigint = (1n << 159n) - 1n;

/** @throws RangeError below zero or beyond 20 bytes */
export function encodeDerInteger(value: bigint): Uint8Array<ArrayBuffer> {
  if (value < 0n) throw new RangeError(`${value} is negative`);
  const digits = value.toString(16);
  const even = digits.length % 2 === 0 ? digits : `0${digits}`;
  const bytes = Buffer.from(/^[89a-f]/.test(even) ? `00${even}` : even, "hex");
  if (bytes.length > BYTES_MAX) throw new RangeError(`${value} has more than ${BYTES_MAX} bytes`);
  return Uint8Array.from([INTEGER_TAG, bytes.length, ...bytes]);
}

/** Returns null if the bytes are not such an integer. */
export function decodeDerInteger(bytes: Uint8Array): bigint | null {
  const [tag, length = 0, first = 0x80] = bytes;
  // Other tools use all 160 bits, which needs a leading zero byte.
  const lengthMax = first === 0 ? BYTES_MAX + 1 : BYTES_MAX;
  if (tag !== INTEGER_TAG || length > lengthMax || length !== bytes.length - 2) return null;
  return first >= 0x80 ? null : BigInt(`0x${Buffer.from(bytes.subarray(2)).toString("hex")}`);
}

const EXTENSIONS = 0xa0;
/** 2.5.29.21 */
const REASON_CODE = Buffer.from([0x55, 0x1d, 0x15]);
/** From this year on, times use a four-digit year (RFC 5280, 5.1.2.4). */
const LONG_YEARS_FROM = 2050;
const TIME = /^(\d{2}|\d{4})(\d{2})(\d{2})(\d{2})(\d{2})(\d{2})Z$/;

export interface Revocation {
  /** Lower-case hex. */
  readonly serial: string;
  /** Unix ms. */
  readonly revokedAtMs: number;
  readonly reason: string;
}

export interface ListParts {
  /** The list without its entries, but with the signature of the complete list. */
  readonly frame: Buffer;
  readonly revocations: readonly Revocation[];
  /** The complete tbsCertList, which the signature covers. */
  readonly signed: Buffer;
}

/** @throws DerError if the bytes are not a revocation list */
export function splitList(der: Buffer): ListParts {
  const [signed, ...signature] = childrenOf(der);
  const fields = childrenOf(signed);
  // The entries are the third sequence, after the algorithm and the issuer.
  const entries = fields.filter((each) => each[0] === TAG.sequence)[2];
  const others = fields.filter((each) => each !== entries);
  return {
    frame: element(TAG.sequence, element(TAG.sequence, ...others), ...signature),
    revocations: entries === undefined ? [] : childrenOf(entries).map(decodeEntry),
    signed,
  };
}

/** Returns the tbsCertList of an empty list with the entries inserted, ready for signing. */
export function withEntries(frame: Buffer, revocations: readonly Revocation[]): Buffer {
  const fields = childrenOf(childrenOf(frame)[0]);
  if (revocations.length === 0) return element(TAG.sequence, ...fields);
  const entries = element(TAG.sequence, Buffer.concat(revocations.map(encodeEntry)));
  const isExtensions = (field: Buffer): boolean => field[0] === EXTENSIONS;
  const before = fields.filter((field) => !isExtensions(field));
  return element(TAG.sequence, ...before, entries, ...fields.filter(isExtensions));
}

/** The list that consists of `signed`, the algorithm of `frame`, and the signature. */
export function joinList(frame: Buffer, signed: Buffer, signature: Uint8Array): Buffer {
  const [, algorithm] = childrenOf(frame);
  const bits = element(TAG.bitString, Buffer.from([0]), signature);
  return element(TAG.sequence, signed, algorithm, bits);
}

/** Always includes the reason, even "unspecified", like all lists that Ferrite has written. */
function encodeEntry({ serial, revokedAtMs, reason }: Revocation): Buffer {
  const digits = serial.length % 2 === 0 ? serial : `0${serial}`;
  const number = Buffer.from(/^[89a-f]/i.test(digits) ? `00${digits}` : digits, "hex");
  const code = x509.X509CrlReason[reason as keyof typeof x509.X509CrlReason] ?? 0;
  const value = element(TAG.octetString, element(TAG.enumerated, Buffer.from([code])));
  const extension = element(TAG.sequence, element(TAG.objectIdentifier, REASON_CODE), value);
  return element(
    TAG.sequence,
    element(TAG.integer, number),
    encodeTime(revokedAtMs),
    element(TAG.sequence, extension),
  );
}

function encodeTime(ms: number): Buffer {
  const text = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, "");
  const isShort = Number(text.slice(0, 4)) < LONG_YEARS_FROM;
  return isShort
    ? element(TAG.utcTime, Buffer.from(text.slice(2)))
    : element(TAG.generalizedTime, Buffer.from(text));
}

function decodeEntry(der: Buffer): Revocation {
  const reader = new DerReader(contentOf(der));
  const serial = reader.next(TAG.integer).content.toString("hex");
  const revokedAtMs = decodeTime(reader.next().content.toString("latin1"));
  const extensions = reader.optional(TAG.sequence);
  const reason = extensions === null ? 0 : reasonIn(extensions.whole);
  return { serial, revokedAtMs, reason: x509.X509CrlReason[reason] ?? "unspecified" };
}

function decodeTime(text: string): number {
  const [, year = "", ...others] = TIME.exec(text) ?? [];
  if (year === "") throw new Error("an entry has an invalid date");
  const [month, day, hours, minutes, seconds] = others.map(Number);
  const century = year.length === 4 ? 0 : Number(year) < LONG_YEARS_FROM % 100 ? 2000 : 1900;
  return Date.UTC(century + Number(year), month - 1, day, hours, minutes, seconds);
}

function reasonIn(extensions: Buffer): number {
  for (const extension of childrenOf(extensions)) {
    const parts = childrenOf(extension);
    if (contentOf(parts[0]).equals(REASON_CODE)) {
      return contentOf(contentOf(parts[parts.length - 1]))[0];
    }
  }
  return 0;
}

function contentOf(der: Buffer): Buffer {
  return new DerReader(der).next().content;
}

function childrenOf(der: Buffer): readonly Buffer[] {
  const reader = new DerReader(contentOf(der));
  const children: Buffer[] = [];
  while (!reader.isDone) children.push(reader.next().whole);
  return children;
}

function element(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const length = content.reduce((sum, each) => sum + each.length, 0);
  if (length < 0x80) return Buffer.concat([Buffer.from([tag, length]), ...content]);
  const digits = length.toString(16);
  const bytes = Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, "hex");
  return Buffer.concat([Buffer.from([tag, 0x80 | bytes.length]), bytes, ...content]);
}
