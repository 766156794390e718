/** Reads the certificates in a file: a node's own chain, or the trusted CAs of a bundle and a directory. */
import { X509Certificate } from "node:crypto";
import { subjectText, type TrustAnchors } from "./chain.ts";
import { DerReader, TAG } from "./der.ts";
import { certificateError, type CertificateProblem } from "./errors.ts";
import { fileAdvice, type WantedContents } from "./file-advice.ts";
import { CERTIFICATES_MAX } from "./limits.ts";
import { blocksOf, type PemBlock } from "./pem.ts";
import { nameOf, type RawFile } from "./read-files.ts";
import { setImmediate } from "node:timers/promises";
import type { ChainCache } from "./chain-cache.ts";

/** Parsing this many takes about 10 ms. */
const AUTHORITIES_AT_ONCE = 20;
/** The number of skipped certificates that a warning names. */
const NAMED_MAX = 3;

/**
 * Returns each CA once. A non-CA certificate is an error in the bundle. In the directory, which may be shared
 * (/etc/ssl/certs), it is skipped with a warning. @throws CertificateError
 */
export async function readAuthorities(
  files: readonly RawFile[],
  memory: ChainCache,
): Promise<CertificateFile> {
  const found = new Map<string, X509Certificate>();
  const remarks: string[] = [];
  const others: string[] = [];
  for (const file of files) {
    const read = readCertificates(file, "authority");
    remarks.push(...read.remarks);
    if (read.certificates.length === 0) others.push(file.path);
    for (const certificate of read.certificates) {
      if (mayIssue(certificate, memory)) {
        found.set(certificate.fingerprint256, certificate);
      } else if (file.isFromDirectory === true) {
        others.push(`${file.path} ("${subjectText(certificate)}")`);
      } else {
        const text =
          `${nameOf(file)} holds "${subjectText(certificate)}", which is not a CA certificate: ` +
          "only CA certificates belong there.";
        throw certificateError("badAuthority", text);
      }
      // Yield, so that a large trust store does not block clients.
      if (found.size % AUTHORITIES_AT_ONCE === 0) await setImmediate();
    }
  }
  const [first] = files;
  if (found.size > CERTIFICATES_MAX) {
    const text =
      `${nameOf(first)} and the directory beside it hold more than ${CERTIFICATES_MAX} CA ` +
      "certificates.";
    throw certificateError("tooLarge", text);
  }
  if (others.length > 0) {
    const [directory] = files.filter(({ isFromDirectory }) => isFromDirectory === true);
    const text = `${directory.setting} holds files that are not CA certificates: ${listed(others)}.`;
    // Without any CA, clients would not be asked for a certificate at all.
    if (found.size === 0) throw certificateError("badAuthority", `${text} There is no other one.`);
    remarks.push(`${text} They were skipped.`);
  }
  return { certificates: [...found.values()], remarks };
}

function mayIssue(certificate: X509Certificate, memory: ChainCache): boolean {
  const contents = memory.contents(certificate);
  return contents !== null && contents.isAuthority && contents.mayIssueCertificates !== false;
}

function listed(names: readonly string[]): string {
  const named = names.slice(0, NAMED_MAX).join(", ");
  return names.length > NAMED_MAX ? `${named} and ${names.length - NAMED_MAX} more` : named;
}

/** Requires at least one unexpired CA at which a chain can end. */
export function anchorProblems(
  anchors: TrustAnchors,
  file: RawFile,
  nowMs: number,
): readonly CertificateProblem[] {
  const { authorities } = anchors;
  const current = authorities.filter((each) => each.validToDate.getTime() > nowMs);
  if (current.some((each) => anchors.isEnd(each))) return [];
  const [first] = current;
  const text =
    first === undefined
      ? `${nameOf(file)} holds only CA certificates that have expired (on ` +
        `${authorities[0].validTo}).`
      : `${nameOf(file)} holds "${subjectText(first)}" together with its issuing CA, which has ` +
        "expired: renew that CA, or leave it out.";
  return [{ code: "badAuthority", text }];
}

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
  if (trusted === -1) return { certificates, remarks: [] };
  const remark = `${nameOf(file)} has a ${TRUSTED} of OpenSSL ("${subjectText(certificates[trusted])}"); it counts as any other.`;
  return { certificates, remarks: [remark] };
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
