/** Reads the trusted CA certificates from a bundle and a directory. */
import type { X509Certificate } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { readCertificates, type CertificateFile } from "./certificate-file.ts";
import type { ChainCache } from "./chain-cache.ts";
import { subjectText, type TrustAnchors } from "./chain.ts";
import { certificateError, type CertificateProblem } from "./errors.ts";
import { CERTIFICATES_MAX } from "./limits.ts";
import { nameOf, type RawFile } from "./read-files.ts";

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
