/** Classifies failed handshakes, with a label for metrics and a sentence for the logs. */
import type { CertificateRefusal } from "../../platform/tls/live-credentials.ts";

export type HandshakeFailureReason =
  | CertificateRefusal["reason"]
  /** The client offered no allowed TLS version. */
  | "protocolVersion"
  /** The two sides have no cipher in common. */
  | "cipher"
  /** Bytes that are not TLS. */
  | "notTls"
  | "timeout"
  /** A limit on handshakes or clients was reached. */
  | "tooMany"
  /** The client left, or refused this node's certificate. */
  | "client"
  | "other";

export interface HandshakeFailure {
  readonly reason: HandshakeFailureReason;
  readonly text: string;
}

/** Lists every reason, so that each counter exists from the start. */
export const HANDSHAKE_FAILURE_REASONS: readonly HandshakeFailureReason[] = [
  "missing",
  "untrusted",
  "expired",
  "notYetValid",
  "revoked",
  "staleRevocationList",
  "wrongUse",
  "malformed",
  "protocolVersion",
  "cipher",
  "notTls",
  "timeout",
  "tooMany",
  "client",
  "other",
];

/** Whether the client's certificate caused the failure. */
export function isCertificateReason(reason: HandshakeFailureReason): boolean {
  return CERTIFICATE_REASONS.has(reason);
}

const CERTIFICATE_REASONS: ReadonlySet<HandshakeFailureReason> = new Set(
  HANDSHAKE_FAILURE_REASONS.slice(0, HANDSHAKE_FAILURE_REASONS.indexOf("protocolVersion")),
);

/** Maps OpenSSL's verification errors (`authorizationError`) to reasons. */
const VERIFICATION: ReadonlyMap<string, HandshakeFailureReason> = new Map([
  ["CERT_HAS_EXPIRED", "expired"],
  ["CERT_NOT_YET_VALID", "notYetValid"],
  ["CERT_REVOKED", "revoked"],
  ["INVALID_PURPOSE", "wrongUse"],
]);

const BY_CODE: readonly (readonly [RegExp, HandshakeFailureReason, string])[] = [
  [
    /PEER_DID_NOT_RETURN_A_CERTIFICATE|CERTIFICATE_REQUIRED/,
    "missing",
    "the client presented no certificate",
  ],
  [
    /UNSUPPORTED_PROTOCOL|VERSION_TOO_LOW|INAPPROPRIATE_FALLBACK/,
    "protocolVersion",
    "the client supports no TLS version that is allowed here",
  ],
  [
    /NO_SHARED_CIPHER|NO_SHARED_GROUP|NO_SUITABLE/,
    "cipher",
    "the client and the node share no cipher",
  ],
  [
    /WRONG_VERSION_NUMBER|HTTP_REQUEST|HTTPS_PROXY_REQUEST|UNKNOWN_PROTOCOL|RECORD_TOO_SMALL|PACKET_LENGTH/,
    "notTls",
    "the client does not speak TLS",
  ],
  [/ALERT/, "client", "the client aborted the handshake"],
  [/ECONNRESET|EPIPE|ECONNABORTED/, "client", "the client disconnected"],
];

/** Classifies an error that occurred during a handshake. Node's error texts contain no secrets. */
export function handshakeFailure(
  error: Error & { readonly code?: string },
  authorizationError: unknown,
): HandshakeFailure {
  if (typeof authorizationError === "string" && authorizationError !== "") {
    const reason = VERIFICATION.get(authorizationError) ?? "untrusted";
    return { reason, text: `the client's certificate is invalid: ${authorizationError}` };
  }
  const code = error.code ?? "";
  for (const [pattern, reason, text] of BY_CODE) {
    if (pattern.test(code)) return { reason, text: `${text} (${code})` };
  }
  return { reason: "other", text: code === "" ? "the handshake failed" : code };
}
