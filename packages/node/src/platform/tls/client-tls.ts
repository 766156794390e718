/** The TLS details of a client connection. */
import type { X509Certificate } from "node:crypto";
import { subjectOf } from "./name-text.ts";

/** A verified client certificate. */
export interface ClientCertificate {
  /** The leaf, followed by the intermediate certificates. */
  readonly chain: readonly X509Certificate[];
  /** SHA-256 in upper-case hex without colons. */
  readonly fingerprint: string;
  /** Serial number in upper-case hex. */
  readonly serial: string;
  /** `CN=alice, O=example`, escaped by OpenSSL, as a byte string. For display only. */
  readonly subject: string;
  /** Unix ms. */
  readonly validUntilMs: number;
}

export interface ClientTls {
  /** Null if the client presented none or was not asked for one. */
  readonly certificate: ClientCertificate | null;
}

/** `chain` is not empty. */
export function clientCertificate(chain: readonly X509Certificate[]): ClientCertificate {
  const [leaf] = chain;
  return {
    chain,
    fingerprint: leaf.fingerprint256.replaceAll(":", ""),
    serial: leaf.serialNumber.toUpperCase(),
    subject: Buffer.from(subjectOf(leaf).replaceAll("\n", ", "), "utf8").toString("latin1"),
    validUntilMs: Date.parse(leaf.validTo),
  };
}
