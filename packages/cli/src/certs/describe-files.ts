/** Describes the certificates, keys and revocation lists in a file. A description never contains private key material. */
import {
  X509Certificate as NodeCertificate,
  hash,
  createPrivateKey,
  createPublicKey,
} from "node:crypto";
import { isSelfIssued } from "@ferrite/node/certificates";
import * as x509 from "./x509.ts";
import { DAY_MS } from "./authority.ts";
import { normalSerial } from "./certificate-index.ts";
import { CertificateError } from "./errors.ts";
import { keyName } from "./key-algorithm.ts";
import { isEncrypted } from "./private-key.ts";
import type { Revocation } from "./revocation-entries.ts";
import { readRevocationList } from "./revocation-list.ts";

export interface CertificateDescription {
  readonly kind: "certificate";
  readonly file: string;
  readonly subject: string;
  readonly issuer: string;
  readonly selfSigned: boolean;
  /** Lower-case hex. */
  readonly serial: string;
  readonly authority: boolean;
  /** `DNS:node-1`, `IP:127.0.0.1`, `URI:...`, `email:...` */
  readonly names: readonly string[];
  /** The extended key usages in words. Empty if the certificate does not restrict them. */
  readonly uses: readonly string[];
  readonly validFrom: string;
  readonly validUntil: string;
  /** Whole days until expiry; negative after it. */
  readonly daysLeft: number;
  readonly key: string;
  readonly signature: string;
  /** SHA-256, lower-case hex. */
  readonly fingerprint: string;
}

export interface KeyDescription {
  readonly kind: "privateKey";
  readonly file: string;
  readonly encrypted: boolean;
  /** Null when it is encrypted. */
  readonly key: string | null;
  /** SHA-256 of the public key, for matching it to a certificate. Null if the key is encrypted. */
  readonly publicKeyFingerprint: string | null;
}

export interface ListDescription {
  readonly kind: "revocationList";
  readonly file: string;
  readonly issuer: string;
  readonly number: string | null;
  readonly thisUpdate: string;
  readonly nextUpdate: string | null;
  readonly daysLeft: number | null;
  readonly revoked: readonly (Omit<Revocation, "revokedAtMs"> & { readonly revokedAt: string })[];
}

export type FileDescription = CertificateDescription | KeyDescription | ListDescription;

const USES: Readonly<Record<string, string>> = {
  "1.3.6.1.5.5.7.3.1": "server",
  "1.3.6.1.5.5.7.3.2": "client",
  "1.3.6.1.5.5.7.3.3": "code signing",
  "1.3.6.1.5.5.7.3.4": "e-mail",
  "1.3.6.1.5.5.7.3.8": "timestamping",
  "1.3.6.1.5.5.7.3.9": "OCSP",
  "2.5.29.37.0": "anything",
};

const NAME_KINDS: Readonly<Record<string, string>> = {
  dns: "DNS",
  ip: "IP",
  url: "URI",
  email: "email",
};
const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----[^]*?-----END \1-----/g;

/**
 * Describes all PEM blocks of a file, in order.
 * @throws CertificateError badCertificate, badKey if a block is corrupt
 */
export function describeFile(pem: string, file: string, nowMs: number): FileDescription[] {
  return [...pem.matchAll(PEM_BLOCK)].flatMap(([block, label = ""]): FileDescription[] => {
    if (/^(?:TRUSTED |X509 )?CERTIFICATE$/.test(label))
      return [describeCertificate(block, file, nowMs)];
    if (label === "X509 CRL") return [describeList(block, file, nowMs)];
    return label.endsWith("PRIVATE KEY") ? [describeKey(block, file)] : [];
  });
}

/** @throws CertificateError badCertificate */
export function describeCertificate(
  pem: string,
  file: string,
  nowMs: number,
): CertificateDescription {
  let certificate: NodeCertificate;
  let parsed: x509.X509Certificate;
  let selfSigned: boolean;
  try {
    certificate = new NodeCertificate(pem);
    parsed = new x509.X509Certificate(new Uint8Array(certificate.raw));
    selfSigned = isSelfIssued(certificate) && certificate.verify(certificate.publicKey);
  } catch (cause) {
    throw new CertificateError("badCertificate", `${file} contains a corrupt certificate.`, {
      cause,
    });
  }
  const names = parsed.getExtension(x509.SubjectAlternativeNameExtension)?.names.items ?? [];
  const usages = parsed.getExtension(x509.ExtendedKeyUsageExtension)?.usages ?? [];
  const { name, hash: digest } = parsed.signatureAlgorithm as {
    name: string;
    hash?: { name: string };
  };
  return {
    kind: "certificate",
    file,
    subject: parsed.subject,
    issuer: parsed.issuer,
    selfSigned,
    serial: normalSerial(certificate.serialNumber),
    authority: certificate.ca,
    names: names.map(({ type, value }) => `${NAME_KINDS[type] ?? type}:${value}`),
    uses: usages.map((usage) => USES[String(usage)] ?? String(usage)),
    validFrom: parsed.notBefore.toISOString(),
    validUntil: parsed.notAfter.toISOString(),
    daysLeft: daysLeft(parsed.notAfter.getTime(), nowMs),
    key: keyName(certificate.publicKey),
    signature: digest === undefined ? name : `${name} ${digest.name}`,
    fingerprint: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
  };
}

function describeKey(pem: string, file: string): KeyDescription {
  if (isEncrypted(pem)) {
    return { kind: "privateKey", file, encrypted: true, key: null, publicKeyFingerprint: null };
  }
  try {
    const key = createPrivateKey(pem);
    const publicKeyFingerprint = hash(
      "sha256",
      createPublicKey(key).export({ type: "spki", format: "der" }),
    );
    return { kind: "privateKey", file, encrypted: false, key: keyName(key), publicKeyFingerprint };
  } catch (cause) {
    throw new CertificateError("badKey", `${file} contains a corrupt private key.`, { cause });
  }
}

function describeList(pem: string, file: string, nowMs: number): ListDescription {
  const list = readRevocationList(pem, file);
  return {
    kind: "revocationList",
    file,
    issuer: list.issuer,
    number: list.number === null ? null : String(list.number),
    thisUpdate: new Date(list.thisUpdateMs).toISOString(),
    nextUpdate: list.nextUpdateMs === null ? null : new Date(list.nextUpdateMs).toISOString(),
    daysLeft: list.nextUpdateMs === null ? null : daysLeft(list.nextUpdateMs, nowMs),
    revoked: list.revocations.map(({ serial, revokedAtMs, reason }) => ({
      serial: normalSerial(serial),
      revokedAt: new Date(revokedAtMs).toISOString(),
      reason,
    })),
  };
}

function daysLeft(untilMs: number, nowMs: number): number {
  return Math.floor((untilMs - nowMs) / DAY_MS);
}
