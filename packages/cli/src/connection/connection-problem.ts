/** Turns connection and TLS errors into messages that say what to do. */

const UNTRUSTED = "its certificate is not signed by --cacert";

/** Messages for the handshake error codes of Node.js and OpenSSL. */
const TLS_PROBLEMS: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: "its certificate is self-signed; pass it with --cacert",
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  CERT_HAS_EXPIRED: "its certificate has expired",
  CERT_NOT_YET_VALID: "its certificate is not valid yet: check the clocks",
  INVALID_PURPOSE: "its certificate is not a server certificate",
  ERR_SSL_WRONG_VERSION_NUMBER: "the port does not use TLS (connect to tls-port instead)",
  ERR_SSL_PACKET_LENGTH_TOO_LONG: "the port does not use TLS (connect to tls-port instead)",
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    "it requires a client certificate: supply one with --cert and --key",
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "it does not trust the CA of the client certificate",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED: "the client certificate has expired",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_REVOKED: "the client certificate is revoked",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: "it rejects the client certificate",
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: "it rejects the client certificate",
  ERR_SSL_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    "the certificate in --cert is not a client certificate",
  ERR_SSL_TLSV1_ALERT_ACCESS_DENIED: "it rejects the client certificate",
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: "there is no TLS version that both sides support",
  ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE:
    "there is no cipher that both sides support, or it requires a client certificate (--cert, " +
    "--key)",
  ERR_OSSL_PEM_NO_START_LINE: "a TLS file is not in PEM format",
  ERR_OSSL_X509_KEY_VALUES_MISMATCH: "--key is not the key of --cert",
  ERR_OSSL_BAD_DECRYPT: "the passphrase of --key is wrong",
};

export function isTlsProblem(code: string): boolean {
  return Object.hasOwn(TLS_PROBLEMS, code);
}

/** `isTls` means that the connection used TLS, and `hasAuthority` that `--cacert` was given. */
export function connectionProblem(error: unknown, isTls = false, hasAuthority = true): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  const tls = TLS_PROBLEMS[code];
  if (tls === UNTRUSTED && !hasAuthority) {
    return "its certificate is not signed by a public CA; pass the cluster's CA with --cacert";
  }
  if (tls !== undefined) return tls;
  switch (code) {
    case "ECONNREFUSED":
    case "ENOENT":
      return "connection refused";
    case "ENOTFOUND":
      return "host not found";
    case "ERR_TLS_CERT_ALTNAME_INVALID":
      return (
        `its certificate does not cover the requested name (${namesOf(error)}); pass a name ` +
        "that it covers with --sni"
      );
    case "ECONNRESET":
      return isTls
        ? "the connection was reset (does the port use TLS, and does the node accept the " +
            "client certificate?)"
        : "the connection was reset (is this a plaintext Redis port? for a TLS port, add --tls)";
    default:
      return message;
  }
}

/** The names that the certificate does cover. */
function namesOf(error: unknown): string {
  const { cert } = error as { readonly cert?: { readonly subjectaltname?: string } };
  const names = cert?.subjectaltname;
  return names === undefined || names === "" ? "it has no names" : `it has ${names}`;
}
