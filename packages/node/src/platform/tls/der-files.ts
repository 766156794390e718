/** Reads DER files. They have no label, so the type is inferred from the structure. */
import { DerReader, TAG } from "./der.ts";
import type { PemBlock } from "./pem-block.ts";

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
