/**
 * Reads what `X509Certificate` does not expose: constraints, key usages, and the exact bytes of names and the serial
 * number.
 *
 *   Certificate     { tbsCertificate, signatureAlgorithm, signature }
 *   tbsCertificate  { [0] version?, serialNumber, signature, issuer, validity, subject, subjectPublicKeyInfo,
 *                     [1] issuerUniqueID?, [2] subjectUniqueID?, [3] extensions? }
 *   extensions      { { OBJECT IDENTIFIER, critical BOOLEAN?, OCTET STRING }, ... }
 *
 * OpenSSL has already parsed the certificate. Walking it by hand takes a tenth of the 2 ms that the ASN.1 library would
 * cost each new connection. The library still parses the values of extensions.
 */
import { AsnParser } from "@peculiar/asn1-schema";
import { BasicConstraints, ExtendedKeyUsage, KeyUsage, KeyUsageFlags } from "@peculiar/asn1-x509";
import { DerError, DerReader, elementsOf, TAG } from "./der.ts";
import { comparableName } from "./distinguished-name.ts";
import { parseNameConstraints, type NameConstraints } from "./name-constraints.ts";

export const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
export const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/** The DER encodings of 2.5.29.19, .15, .37 and .17, in hex. */
const BASIC_CONSTRAINTS = "551d13";
const KEY_USAGE = "551d0f";
const EXTENDED_KEY_USAGE = "551d25";
const SUBJECT_ALTERNATIVE_NAME = "551d11";

const VERSION = 0xa0;
const ISSUER_ID = 0x81;
const SUBJECT_ID = 0x82;
const EXTENSIONS = 0xa3;

const NAME_CONSTRAINTS = "551d1e";

/** The part of `X509Certificate` that this file needs. */
export interface EncodedCertificate {
  /** DER */
  readonly raw: Buffer;
}

export interface CertificateContents {
  readonly isAuthority: boolean;
  /** The maximum number of CAs below this one; null means no limit. */
  readonly pathLength: number | null;
  /** Null if there is no key usage extension, which allows everything. */
  readonly mayIssueCertificates: boolean | null;
  readonly mayIssueLists: boolean | null;
  /** Object identifiers, or null if the extension is absent. */
  readonly extendedUsages: readonly string[] | null;
  /** The serial number's bytes without leading zeros, as latin1. */
  readonly serial: string;
  /** The names in canonical form (distinguished-name.ts). */
  readonly issuerName: string;
  readonly subjectName: string;
  /** The subject in DER. */
  readonly subject: Buffer;
  /** The subjectAltName extension in DER, or null. */
  readonly alternativeNames: Buffer | null;
  /** Null if the CA may sign for any name. */
  readonly nameConstraints: NameConstraints | null;
}

/** @throws Error if the certificate violates RFC 5280 */
export function certificateContents(certificate: EncodedCertificate): CertificateContents {
  const outer = new DerReader(certificate.raw);
  const parts = new DerReader(outer.next(TAG.sequence).content);
  outer.end();
  const body = new DerReader(parts.next(TAG.sequence).content);
  const algorithm = parts.next(TAG.sequence).whole;
  body.optional(VERSION);
  const serial = serialText(body.next(TAG.integer).content);
  if (!body.next(TAG.sequence).whole.equals(algorithm)) {
    throw new DerError("it names two different signature algorithms");
  }
  const issuerName = comparableName(body.next(TAG.sequence).whole);
  body.next(TAG.sequence);
  const subject = body.next(TAG.sequence).whole;
  body.next(TAG.sequence);
  body.optional(ISSUER_ID);
  body.optional(SUBJECT_ID);
  const extensions = extensionsOf(body.optional(EXTENSIONS)?.content ?? null);
  body.end();
  const constraints = extensions.get(NAME_CONSTRAINTS);
  return {
    serial,
    issuerName,
    subjectName: comparableName(subject),
    subject,
    alternativeNames: extensions.get(SUBJECT_ALTERNATIVE_NAME) ?? null,
    nameConstraints: constraints === undefined ? null : parseNameConstraints(constraints),
    ...limitsOf(extensions),
  };
}

/** Parses only the two names, because a bundle can have ten thousand CAs. @throws DerError */
export function comparableNamesOf(
  certificate: EncodedCertificate,
): Pick<CertificateContents, "issuerName" | "subjectName"> {
  const outer = new DerReader(new DerReader(certificate.raw).next(TAG.sequence).content);
  const body = new DerReader(outer.next(TAG.sequence).content);
  body.optional(VERSION);
  body.next(TAG.integer);
  body.next(TAG.sequence);
  const issuerName = comparableName(body.next(TAG.sequence).whole);
  body.next(TAG.sequence);
  return { issuerName, subjectName: comparableName(body.next(TAG.sequence).whole) };
}

/** Compares issuer and subject only, without checking the signature. @throws DerError */
export function isSelfIssued(certificate: EncodedCertificate): boolean {
  const { issuerName, subjectName } = comparableNamesOf(certificate);
  return issuerName === subjectName;
}

/** Maps identifiers to values. Rejects duplicates, which parsers would resolve differently (RFC 5280, 4.2). */
function extensionsOf(content: Buffer | null): ReadonlyMap<string, Buffer> {
  const extensions = new Map<string, Buffer>();
  if (content === null) return extensions;
  const list = new DerReader(content);
  for (const { content: each } of elementsOf(list.next(TAG.sequence).content)) {
    const reader = new DerReader(each);
    const id = reader.next(TAG.objectIdentifier).content.toString("hex");
    reader.optional(TAG.boolean);
    const value = reader.next(TAG.octetString).content;
    reader.end();
    if (extensions.has(id)) throw new DerError("an extension is there twice");
    extensions.set(id, value);
  }
  list.end();
  return extensions;
}

function limitsOf(extensions: ReadonlyMap<string, Buffer>) {
  const parse = <T>(id: string, type: new () => T): T | null => {
    const value = extensions.get(id);
    return value === undefined ? null : AsnParser.parse(value, type);
  };
  const constraints = parse(BASIC_CONSTRAINTS, BasicConstraints);
  const usages = parse(EXTENDED_KEY_USAGE, ExtendedKeyUsage);
  const keyUsage = parse(KEY_USAGE, KeyUsage)?.toNumber() ?? null;
  const may = (flag: number): boolean | null =>
    keyUsage === null ? null : (keyUsage & flag) !== 0;
  return {
    isAuthority: constraints?.cA === true,
    pathLength: constraints?.pathLenConstraint ?? null,
    mayIssueCertificates: may(KeyUsageFlags.keyCertSign),
    mayIssueLists: may(KeyUsageFlags.cRLSign),
    extendedUsages: usages === null ? null : [...usages],
  };
}

/** A comparable form of a serial number. Some tools pad it with zeros. */
export function serialText(integer: Buffer): string {
  let start = 0;
  while (start < integer.length - 1 && integer[start] === 0) start++;
  return integer.toString("latin1", start);
}
