/** What INFO and the metrics say about TLS, and the classification of failed handshakes for them and for the logs. */

export type HandshakeFailureReason = (typeof HANDSHAKE_FAILURE_REASONS)[number];

export interface HandshakeFailure {
  readonly reason: HandshakeFailureReason;
  readonly text: string;
}

/** Lists every reason, so that each counter exists from the start. */
const HANDSHAKE_FAILURE_REASONS = [
  "missing",
  "untrusted",
  "expired",
  "notYetValid",
  "revoked",
  "staleRevocationList",
  "wrongUse",
  "malformed",
  // The client offered no allowed TLS version. From here on, the certificate is not the cause.
  "protocolVersion",
  // The two sides have no cipher in common.
  "cipher",
  "notTls",
  "timeout",
  // A limit on handshakes or clients was reached.
  "tooMany",
  // The client left, or refused this node's certificate.
  "client",
  "other",
] as const;

/** Whether the client's certificate caused the failure. */
export function isCertificateReason(reason: HandshakeFailureReason): boolean {
  const reasons = HANDSHAKE_FAILURE_REASONS;
  return reasons.indexOf(reason) < reasons.indexOf("protocolVersion");
}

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

export class TlsStatistics {
  /** This counter and the following ones count since startup or CONFIG RESETSTAT. */
  handshakes = 0;
  /** Requests refused because they came without TLS (require-tls). */
  plaintextRefusals = 0;
  /** Connections closed because their certificate was revoked, expired or lost its trust. */
  certificatesClosed = 0;
  readonly #connected: () => number;
  readonly #failures = new Map<HandshakeFailureReason, number>();

  /** `connected`: how many clients are connected over TLS now. */
  constructor(connected: () => number) {
    this.#connected = connected;
    this.reset();
  }

  get connectedClients(): number {
    return this.#connected();
  }

  get handshakeFailures(): number {
    return this.#failures.values().reduce((sum, count) => sum + count, 0);
  }

  /** Returns every possible reason with its count. */
  failuresByReason(): readonly (readonly [string, number])[] {
    return [...this.#failures];
  }

  countFailure(reason: HandshakeFailureReason): void {
    this.#failures.set(reason, (this.#failures.get(reason) ?? 0) + 1);
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.handshakes = 0;
    this.plaintextRefusals = 0;
    this.certificatesClosed = 0;
    for (const reason of HANDSHAKE_FAILURE_REASONS) this.#failures.set(reason, 0);
  }
}
