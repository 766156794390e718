/** Reads the certificates in a file: a node's own chain, or CAs. */
import { X509Certificate } from "node:crypto";
import { subjectText } from "./chain.ts";
import { DerReader, TAG } from "./der.ts";
import { certificateError } from "./errors.ts";
import { fileAdvice, type WantedContents } from "./file-advice.ts";
import { CERTIFICATES_MAX } from "./limits.ts";
import { blocksOf } from "./pem.ts";
import type { PemBlock } from "./pem-block.ts";
import { nameOf, type RawFile } from "./read-files.ts";

const TRUSTED = "TRUSTED CERTIFICATE";
const LABELS: ReadonlySet<string> = new Set(["CERTIFICATE", "X509 CERTIFICATE", TRUSTED]);
/** These containers are rejected, because skipping one would silently omit the certificates inside. */
const COLLECTIONS: ReadonlySet<string> = new Set(["PKCS7", "PKCS #7 SIGNED DATA", "CMS"]);

export interface CertificateFile {
  readonly certificates: readonly X509Certificate[];
  /** Warnings that do not prevent the file from being used. */
  readonly remarks: readonly string[];
}

/**
 * Reads PEM or DER certificates in file order. The result is empty only for a file from a CA directory, which may also
 * hold keys or parameters. @throws CertificateError malformedCertificate, tooLarge
 */
export function readCertificates(
  file: RawFile,
  wanted: Extract<WantedContents, "certificate" | "authority">,
): CertificateFile {
  const { isFromDirectory = false } = file;
  const blocks = blocksOf(file, wanted, (label) => isFromDirectory || LABELS.has(label));
  const collection = blocks.find(({ label }) => COLLECTIONS.has(label));
  if (collection !== undefined) {
    throw certificateError("malformedCertificate", fileAdvice(file, wanted, collection.label));
  }
  const found = blocks.filter(({ label }) => LABELS.has(label));
  if (found.length > CERTIFICATES_MAX) {
    const text = `${nameOf(file)} holds more than ${CERTIFICATES_MAX} certificates: is it the right file?`;
    throw certificateError("tooLarge", text);
  }
  const certificates = found.map((block, index) => parse(file, block, index));
  const trusted = found.findIndex(({ label }) => label === TRUSTED);
  const remarks =
    trusted === -1
      ? []
      : [
          `${nameOf(file)} has a ${TRUSTED} of OpenSSL ("${subjectText(certificates[trusted])}"); it counts as any other.`,
        ];
  return { certificates, remarks };
}

function parse(file: RawFile, { label, der }: PemBlock, index: number): X509Certificate {
  try {
    return new X509Certificate(label === TRUSTED ? withoutTrust(der) : der);
  } catch (cause) {
    if (cause instanceof TrustSettings) {
      const text =
        `Certificate ${index + 1} in ${nameOf(file)} is a ${TRUSTED} with OpenSSL trust ` +
        "settings, which Ferrite does not enforce. If it may be trusted for everything, write " +
        `it without them: openssl x509 -in ${file.path} -out ca.pem (one certificate at a ` +
        "time).";
      throw certificateError("badAuthority", text);
    }
    const reason = cause instanceof Error ? cause.message : String(cause);
    const text = `Certificate ${index + 1} in ${nameOf(file)} is corrupt (${reason}).`;
    throw certificateError("malformedCertificate", text);
  }
}

class TrustSettings extends Error {}

/**
 * `openssl x509 -trustout` writes the certificate followed by:
 *
 *   CertAux { trust SEQUENCE OF OID?, reject [0] SEQUENCE OF OID?, alias UTF8String?, keyid OCTET STRING?, .. }
 */
function withoutTrust(der: Buffer): Buffer {
  const reader = new DerReader(der);
  const certificate = reader.next(TAG.sequence).whole;
  const settings = new DerReader(reader.optional(TAG.sequence)?.content ?? Buffer.alloc(0));
  settings.optional(TAG.utf8String);
  settings.optional(TAG.octetString);
  if (!settings.isDone) throw new TrustSettings();
  return certificate;
}
