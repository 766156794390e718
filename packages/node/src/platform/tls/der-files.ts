/** Files in DER: what they hold is told by how it begins, as no label says it. */
import { DerReader, TAG } from "./der.ts";
import type { PemBlock } from "./pem-block.ts";

const CONTEXT_0 = 0xa0;
const VERSION_OF_PKCS12 = 3;
/** Line ends that editors and shells add behind the last byte, and the Ctrl-Z of Windows' copy. */
const PADDING: ReadonlySet<number> = new Set([0x0a, 0x0d, 0x1a]);

/** Null when the file is not in DER from its first byte to its last: text that begins with `0` looks like it. */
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
      // Its length alone says where it ends: the last byte of a signature may look like padding.
      at += whole.length;
      while (PADDING.has(bytes[at])) at++;
    }
    return parts;
  } catch {
    return null;
  }
}

/** What a block of PEM with the same bytes is called. */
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
