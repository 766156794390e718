/**
 * The TLS versions, ciphers and session settings for clients, shared by the RESP and HTTP ports.
 *
 * Versions below 1.2, renegotiation and compression (off by default in OpenSSL 3) are never enabled. Ciphers without forward secrecy must
 * be configured explicitly.
 */
import { constants } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { LoadedCredentials } from "../../../platform/tls/live-credentials.ts";
import type { TlsConfig } from "../../../config/node-config.ts";

/** Elliptic-curve Diffie-Hellman with authenticated encryption; fastest first where the server may choose. */
const DEFAULT_CIPHERS: string = [
  "ECDHE-ECDSA-AES128-GCM-SHA256",
  "ECDHE-RSA-AES128-GCM-SHA256",
  "ECDHE-ECDSA-AES256-GCM-SHA384",
  "ECDHE-RSA-AES256-GCM-SHA384",
  "ECDHE-ECDSA-CHACHA20-POLY1305",
  "ECDHE-RSA-CHACHA20-POLY1305",
].join(":");
const DEFAULT_CIPHERSUITES =
  "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
/** Rejects sessions of another port or program that accidentally has the same ticket keys. */
const SESSION_CONTEXT = "ferrite-clients";

/** Settings that change how new connections are made. */
export const TLS_CONTEXT_FIELDS: readonly (keyof TlsConfig)[] = [
  "tlsAuthClients",
  "tlsProtocols",
  "tlsCiphers",
  "tlsCiphersuites",
  "tlsPreferServerCiphers",
  "tlsSessionCaching",
  "tlsSessionCacheTimeoutSeconds",
];

/** Whether clients are asked for a certificate. */
export function asksForCertificates(
  config: Pick<TlsConfig, "tlsAuthClients">,
  credentials: Pick<LoadedCredentials, "hasAuthorities">,
): boolean {
  return credentials.hasAuthorities && config.tlsAuthClients !== "no";
}

/** The options common to RESP and HTTP: the node's certificate, versions and ciphers. They include no CAs or sessions. */
export function serverContextOptions(
  config: TlsConfig,
  credentials: LoadedCredentials,
): SecureContextOptions {
  const { cert, key } = credentials.contextOptions;
  const versions = config.tlsProtocols;
  const ciphers = config.tlsCiphers === "" ? DEFAULT_CIPHERS : config.tlsCiphers;
  const suites = config.tlsCiphersuites === "" ? DEFAULT_CIPHERSUITES : config.tlsCiphersuites;
  return {
    cert,
    key,
    minVersion: versions.includes("TLSv1.2") ? "TLSv1.2" : "TLSv1.3",
    maxVersion: versions.includes("TLSv1.3") ? "TLSv1.3" : "TLSv1.2",
    ciphers: `${suites}:${ciphers}`,
    honorCipherOrder: config.tlsPreferServerCiphers,
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/** The options of the RESP port. They add the CAs for client certificates, and session tickets under `ticketKeys` (48 bytes). */
export function clientContextOptions(
  config: TlsConfig,
  credentials: LoadedCredentials,
  ticketKeys: Buffer,
): SecureContextOptions {
  const options = serverContextOptions(config, credentials);
  const { ca } = credentials.contextOptions;
  const sessions = config.tlsSessionCaching ? 0 : constants.SSL_OP_NO_TICKET;
  return {
    ...options,
    ...(asksForCertificates(config, credentials) && ca !== undefined ? { ca } : {}),
    secureOptions: (options.secureOptions ?? 0) | sessions,
    sessionIdContext: SESSION_CONTEXT,
    sessionTimeout: config.tlsSessionCacheTimeoutSeconds,
    ticketKeys,
  };
}
