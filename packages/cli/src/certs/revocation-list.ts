/** Revokes certificates, and signs and parses certificate revocation lists (RFC 5280, section 5). */
import { webcrypto } from "node:crypto";
import * as x509 from "./x509.ts";
import { DAY_MS, type SigningAuthority, type OpenedAuthority } from "./authority.ts";
import { CertificateError } from "./errors.ts";
import { authorityKeyIdentifier, type LeafContents } from "./issue.ts";
import { DerReader, TAG } from "@ferrite/node/certificates";
import { CERTIFICATE_MODE, readPemIfThere, replaceFile } from "./certificate-files.ts";
import {
  readIndex,
  writeIndex,
  normalSerial,
  withLock,
  type CertificateIndex,
  type IndexEntry,
} from "./certificate-index.ts";

/*
 * Encodes and decodes the entries of a revocation list. The certificate library takes 0.1 s per thousand entries and
 * reads at most 2,500, so a CA would eventually be unable to revoke. The library therefore handles only the frame,
 * which is the list without its entries.
 *
 *   CertificateList { tbsCertList { version?, algorithm, issuer, thisUpdate, nextUpdate?,
 *                                   { entry, ... }?, [0] extensions? },
 *                     algorithm, signature }
 *   entry           { serial INTEGER, date Time, extensions { { 2.5.29.21, OCTET STRING { ENUMERATED } }, ... }? }
 */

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
  const bytes = integerBytes(value.toString(16));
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

/** @throws DerError if the bytes are not a revocation list */
function splitList(der: Buffer) {
  const [signed, ...signature] = childrenOf(der);
  const fields = childrenOf(signed);
  // The entries are the third sequence, after the algorithm and the issuer.
  const entries = fields.filter((each) => each[0] === TAG.sequence)[2];
  const others = fields.filter((each) => each !== entries);
  return {
    /** The list without its entries, but with the signature of the complete list. */
    frame: element(TAG.sequence, element(TAG.sequence, ...others), ...signature),
    revocations: entries === undefined ? [] : childrenOf(entries).map(decodeEntry),
    /** The complete tbsCertList, which the signature covers. */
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
  const code = x509.X509CrlReason[reason as keyof typeof x509.X509CrlReason] ?? 0;
  const value = element(TAG.octetString, element(TAG.enumerated, Buffer.from([code])));
  const extension = element(TAG.sequence, element(TAG.objectIdentifier, REASON_CODE), value);
  return element(
    TAG.sequence,
    element(TAG.integer, integerBytes(serial)),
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

/** Adds a leading zero if the first bit would make the integer negative. */
function integerBytes(hex: string): Buffer {
  const even = hex.length % 2 === 0 ? hex : `0${hex}`;
  return Buffer.from(/^[89a-f]/i.test(even) ? `00${even}` : even, "hex");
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

/** An expired certificate needs no entry in the list, but keeps it this long for machines whose clocks are behind. */
const KEPT_AFTER_EXPIRY_MS = DAY_MS;

type Validity = Pick<LeafContents, "days" | "nowMs">;

export interface PublishedList {
  readonly file: string;
  readonly number: bigint;
  readonly revoked: number;
  readonly nextUpdate: Date;
  /** The revocations that are new in this list. */
  readonly added: readonly IndexEntry[];
}

/**
 * Signs the next list. `choose` selects the certificates to revoke while the index is locked. The index is written
 * before the list, so after a crash in between, the next list has the revocation.
 * @throws CertificateError busy, badIndex, badCertificate, fileSystem
 */
export async function publishRevocations(
  authority: OpenedAuthority,
  options: Validity & { readonly choose: (index: CertificateIndex) => readonly IndexEntry[] },
): Promise<PublishedList> {
  const { layout, fingerprint, signer } = authority;
  return await withLock(`${layout.indexFile}.lock`, async () => {
    const published = await readPublished(authority);
    const known = withPublished(await readIndex(layout.indexFile, fingerprint), published);
    const added = options.choose(known);
    const entries = merged(known.entries, added);
    const number = nextNumber(known.crlNumber, published);
    await writeIndex(layout.indexFile, { ...known, crlNumber: indexed(number), entries });
    const revocations = listed(entries, options.nowMs);
    const { days, nowMs } = options;
    const pem = await signRevocationList(signer, { number, revocations, days, nowMs });
    await replaceFile(layout.crlFile, pem, CERTIFICATE_MODE);
    const nextUpdate = new Date(nowMs + days * DAY_MS);
    return { file: layout.crlFile, number, revoked: revocations.length, nextUpdate, added };
  });
}

async function readPublished({ layout, signer }: OpenedAuthority): Promise<RevocationList | null> {
  const pem = await readPemIfThere(layout.crlFile);
  if (pem === null) return null;
  const list = readRevocationList(pem, layout.crlFile);
  if (await isSignedBy(pem, signer.certificate, layout.crlFile)) return list;
  throw new CertificateError(
    "badCertificate",
    `${layout.crlFile} is the revocation list of another CA (${list.issuer}). Move it away ` +
      "first.",
  );
}

/** Adds the revocations of the published list, so that they survive the loss of the index. */
function withPublished(
  index: CertificateIndex,
  published: RevocationList | null,
): CertificateIndex {
  const entries = (published?.revocations ?? []).map((revocation) => ({
    serial: normalSerial(revocation.serial),
    use: "unknown" as const,
    name: "",
    subject: "",
    notAfter: null,
    revokedAt: new Date(revocation.revokedAtMs).toISOString(),
    reason: revocation.reason,
  }));
  const known = new Map(index.entries.map((entry) => [entry.serial, entry]));
  const missing = entries.filter((entry) => (known.get(entry.serial)?.revokedAt ?? null) === null);
  return { ...index, entries: merged(index.entries, missing) };
}

/** Applies each revocation to the entry with the same serial number, or adds a new entry. */
function merged(entries: readonly IndexEntry[], added: readonly IndexEntry[]): IndexEntry[] {
  const bySerial = new Map(entries.map((entry) => [entry.serial, entry]));
  for (const entry of added) {
    const known = bySerial.get(entry.serial) ?? entry;
    bySerial.set(entry.serial, { ...known, revokedAt: entry.revokedAt, reason: entry.reason });
  }
  return [...bySerial.values()];
}

function nextNumber(last: number, published: RevocationList | null): bigint {
  const [inIndex, inList] = [BigInt(last), published?.number ?? 0n];
  const before = inIndex > inList ? inIndex : inList;
  if (before >= DER_INTEGER_MAX) {
    throw new CertificateError(
      "badIndex",
      `The number of the last revocation list (${before}) cannot be incremented.`,
    );
  }
  return before + 1n;
}

/**
 * Other tools start with CRL numbers that JSON cannot hold exactly. The index then saturates, and the list has the
 * exact number.
 */
function indexed(number: bigint): number {
  return Number(number > Number.MAX_SAFE_INTEGER ? Number.MAX_SAFE_INTEGER : number);
}

function listed(entries: readonly IndexEntry[], nowMs: number): Revocation[] {
  return entries.flatMap(({ serial, revokedAt, reason, notAfter }) => {
    const isPast = notAfter !== null && Date.parse(notAfter) + KEPT_AFTER_EXPIRY_MS < nowMs;
    if (revokedAt === null || isPast) return [];
    return [{ serial, revokedAtMs: Date.parse(revokedAt), reason: reason ?? "unspecified" }];
  });
}

const PEM_LABEL = "X509 CRL";
const CRL_NUMBER = "2.5.29.20";
export const CRL_DAYS_DEFAULT = 30;
export const CRL_DAYS_MAX = 3650;

/** The reasons of RFC 5280 that Ferrite uses. `certificateHold` is missing, because revocations are permanent. */
export const REVOCATION_REASONS = [
  "unspecified",
  "keyCompromise",
  "affiliationChanged",
  "superseded",
  "cessationOfOperation",
  "privilegeWithdrawn",
] as const;

export type RevocationReason = (typeof REVOCATION_REASONS)[number];

export type RevocationList = ReturnType<typeof listOf>;

/** Signs a list. Its times are whole seconds. @returns PEM text */
export async function signRevocationList(
  signer: SigningAuthority,
  list: Validity & { readonly number: bigint; readonly revocations: readonly Revocation[] },
): Promise<string> {
  const { signingKey, signingAlgorithm } = signer;
  const empty = await x509.X509CrlGenerator.create(
    {
      issuer: signer.certificate.subjectName,
      thisUpdate: new Date(list.nowMs),
      nextUpdate: new Date(list.nowMs + list.days * DAY_MS),
      signingKey,
      signingAlgorithm,
      extensions: [
        await authorityKeyIdentifier(signer.certificate),
        new x509.Extension(CRL_NUMBER, false, encodeDerInteger(list.number)),
      ],
    },
    webcrypto,
  );
  const frame = Buffer.from(empty.rawData);
  const signed = withEntries(frame, list.revocations);
  const signature = await webcrypto.subtle.sign(
    signingAlgorithm,
    signingKey,
    signed as Buffer<ArrayBuffer>,
  );
  // WebCrypto returns an ECDSA signature as raw bytes, but X.509 needs a DER pair of integers.
  const encoded = new x509.AsnEcSignatureFormatter().toAsnSignature(
    signingKey.algorithm,
    signature,
  );
  const der = joinList(frame, signed, new Uint8Array(encoded ?? signature));
  // The library's default PEM label is not the one that other programs expect.
  return `${x509.PemConverter.encode(new Uint8Array(der), PEM_LABEL).trimEnd()}\n`;
}

/** @throws CertificateError badCertificate; `where` names the file */
export function readRevocationList(pem: string, where: string): RevocationList {
  try {
    return listOf(parse(pem));
  } catch (cause) {
    throw new CertificateError("badCertificate", `${where} is not a revocation list.`, { cause });
  }
}

/** Whether this CA signed the list. @throws CertificateError badCertificate */
export async function isSignedBy(
  pem: string,
  authority: x509.X509Certificate,
  where: string,
): Promise<boolean> {
  try {
    return await parse(pem).verify({ publicKey: authority }, webcrypto);
  } catch (cause) {
    throw new CertificateError("badCertificate", `${where} is not a revocation list.`, { cause });
  }
}

/** Gives the library the list without its entries, but makes it verify the signature over the complete list. */
class ListFrame extends x509.X509Crl {
  readonly revocations: readonly Revocation[];

  constructor(der: Buffer) {
    const { frame, revocations, signed } = splitList(der);
    super(new Uint8Array(frame));
    this.asn.tbsCertListRaw = new Uint8Array(signed).buffer;
    this.revocations = revocations;
  }
}

function parse(pem: string): ListFrame {
  // The library's PEM parser is suitable only for short texts.
  const [, body] = pem.split(`-----BEGIN ${PEM_LABEL}-----`);
  const [base64] = body?.split(`-----END ${PEM_LABEL}-----`) ?? [];
  if (base64 === undefined) throw new Error(`there is no block "${PEM_LABEL}"`);
  return new ListFrame(Buffer.from(base64, "base64"));
}

function listOf(crl: ListFrame) {
  const number = crl.getExtension(CRL_NUMBER);
  return {
    issuer: crl.issuer,
    /** Null if the list has no CRL number. */
    number: number === null ? null : decodeDerInteger(new Uint8Array(number.value)),
    thisUpdateMs: crl.thisUpdate.getTime(),
    nextUpdateMs: crl.nextUpdate?.getTime() ?? null,
    revocations: crl.revocations,
  };
}
