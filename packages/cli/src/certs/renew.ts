/** Reissues a certificate with the same subject, names and usages, and with new dates and a new serial number. */
import * as x509 from "./x509.ts";
import { X509Certificate as NodeCertificate } from "node:crypto";
import { DAY_MS, pemOf, pemOfKey, type SigningAuthority } from "./authority.ts";
import { CertificateError } from "./errors.ts";
import { signCertificate } from "./issue.ts";
import { algorithmOfKey, generateKeys, type KeyAlgorithm } from "./key-algorithm.ts";

export interface RenewOptions {
  /** Null keeps the length of the old validity period. */
  readonly days: number | null;
  /** The algorithm of the new key. Null keeps the old algorithm. */
  readonly algorithm: KeyAlgorithm | null;
  /** Issue the certificate for the existing key. */
  readonly keepKey: boolean;
  readonly nowMs: number;
}

export interface RenewedCertificate {
  readonly certificatePem: string;
  /** Unencrypted PKCS 8, or null if the key is kept. */
  readonly privateKeyPem: string | null;
}

/**
 * @throws CertificateError badCertificate for a CA or a certificate without extended key usage, and the errors of
 * `signCertificate`
 */
export async function renewCertificate(
  signer: SigningAuthority,
  old: x509.X509Certificate,
  options: RenewOptions,
): Promise<RenewedCertificate> {
  const extensions = renewedExtensions(old);
  const keys = options.keepKey ? null : await generateKeys(options.algorithm ?? likeKeyOf(old));
  const certificate = await signCertificate(signer, {
    subject: old.subjectName,
    publicKey: keys?.publicKey ?? old.publicKey,
    days: options.days ?? daysOf(old),
    nowMs: options.nowMs,
    extensions,
  });
  return {
    certificatePem: pemOf(certificate),
    privateKeyPem: keys === null ? null : pemOfKey(keys.privateKey),
  };
}

function renewedExtensions(old: x509.X509Certificate): x509.Extension[] {
  const subject = old.subject;
  if (old.getExtension(x509.BasicConstraintsExtension)?.ca === true) {
    throw new CertificateError(
      "badCertificate",
      `"${subject}" is a CA. Create a new one with \`ferrite certs init\`; ` +
        "docs/operating/certificates.md describes CA rotation.",
    );
  }
  const usages = old.getExtension(x509.ExtendedKeyUsageExtension);
  if (usages === null) {
    throw new CertificateError(
      "badCertificate",
      `"${subject}" has no extended key usage: create a new certificate with \`ferrite certs ` +
        "node` or `client`.",
    );
  }
  const names = old.getExtension(x509.SubjectAlternativeNameExtension);
  return names === null ? [usages] : [usages, names];
}

function likeKeyOf(old: x509.X509Certificate): KeyAlgorithm {
  const algorithm = algorithmOfKey(new NodeCertificate(Buffer.from(old.rawData)).publicKey);
  if (algorithm !== null) return algorithm;
  throw new CertificateError(
    "badArgument",
    `"${old.subject}" uses a key algorithm that Ferrite cannot generate: choose one with ` +
      "--algorithm, or use --keep-key.",
  );
}

/** Rounding removes the minutes by which certificates are backdated. */
function daysOf(old: x509.X509Certificate): number {
  return Math.max(1, Math.round((old.notAfter.getTime() - old.notBefore.getTime()) / DAY_MS));
}
