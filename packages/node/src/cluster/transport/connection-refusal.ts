/** The reasons for refusing a connection before its hello, or closing one whose certificate is no longer valid. */
import type { X509Certificate } from "node:crypto";
import { subjectOf } from "../../platform/tls/name-text.ts";
import { REFUSAL_REASONS, type RefusalReason } from "./codec/refusal.ts";

/** These are metric labels. They cover certificate problems and failures of the handshake itself. */
const CONNECTION_REFUSAL_REASONS = [
  "missing",
  "untrusted",
  "expired",
  "notYetValid",
  "revoked",
  "staleRevocationList",
  "wrongUse",
  "malformed",
  /** The certificate is valid, but does not belong to the member that it is used for. */
  "wrongIdentity",
  /** This node's own certificate has expired. */
  "ownExpired",
  /** The first bytes are not those of TLS. */
  "notTls",
  /** TLS, but not 1.3 or without a common cipher. */
  "tlsVersion",
  /** The TLS handshake or the hello did not complete in time. */
  "handshakeTimeout",
] as const;
type ConnectionRefusalReason = (typeof CONNECTION_REFUSAL_REASONS)[number];

export interface ConnectionRefusal {
  readonly reason: ConnectionRefusalReason;
  /** For the log and the audit log. */
  readonly text: string;
}

export type PeerRefusalReason = ConnectionRefusalReason | RefusalReason;

export const PEER_REFUSAL_REASONS: readonly PeerRefusalReason[] = [
  ...CONNECTION_REFUSAL_REASONS,
  ...REFUSAL_REASONS,
];

/** The fields of a presented certificate that the audit log records. */
export interface ShownCertificate {
  readonly subject: string;
  /** Upper-case hex. */
  readonly serial: string;
  /** SHA-256, upper-case hex without colons. */
  readonly fingerprint: string;
}

/** The report of one refusal. */
export interface PeerRefusal {
  readonly reason: PeerRefusalReason;
  readonly text: string;
  /** Whether this node dialed, or was dialed. */
  readonly side: "dialed" | "accepted";
  /** host:port of the other end. */
  readonly remote: string;
  /** The name that was dialed or that the peer gave; null when it gave none. */
  readonly peer: string | null;
  readonly certificate: ShownCertificate | null;
  /** The number of identical refusals of this host that were suppressed since the last report. */
  readonly suppressed: number;
}

const NAME_LENGTH_MAX = 200;

/** The subject is untrusted, so it is truncated and stripped of control characters that could forge log lines. */
export function shownCertificate(certificate: X509Certificate): ShownCertificate {
  const subject = subjectOf(certificate).replaceAll(/[\p{Cc}\p{Cf}]+/gu, " ");
  return {
    subject: subject.slice(0, NAME_LENGTH_MAX),
    serial: certificate.serialNumber.toUpperCase(),
    fingerprint: fingerprintOf(certificate),
  };
}

/** SHA-256 in upper-case hex without colons. */
export function fingerprintOf(certificate: X509Certificate): string {
  return certificate.fingerprint256.replaceAll(":", "");
}

/**
 * Classifies a failed TLS handshake. Returns null if this node did not refuse, because the other side disconnected or rejected this
 * node's certificate.
 */
export function refusalOfTlsError(error: NodeJS.ErrnoException): ConnectionRefusal | null {
  const code = error.code ?? "";
  if (code === "ERR_TLS_HANDSHAKE_TIMEOUT") {
    return { reason: "handshakeTimeout", text: "The TLS handshake timed out." };
  }
  if (!code.startsWith("ERR_SSL_") || code.includes("_ALERT_")) return null;
  if (/UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION|NO_SHARED_CIPHER|INAPPROPRIATE_FALLBACK/.test(code)) {
    return { reason: "tlsVersion", text: `Peers speak TLS 1.3 only (${code}).` };
  }
  if (/HTTP_REQUEST|HTTPS_PROXY|WRONG_VERSION_NUMBER|RECORD|PACKET|UNEXPECTED_MESSAGE/.test(code)) {
    return { reason: "notTls", text: `The connection does not use TLS (${code}).` };
  }
  return { reason: "malformed", text: `The TLS handshake failed (${code}).` };
}
