/**
 * Selects the certificate files for each port. Peers fall back to the client files. With their own CAs, they do not
 * inherit the clients' revocation lists.
 */
import { hasPeersOrSeeds } from "./founders.ts";
import type { NodeConfig, TlsConfig } from "./node-config.ts";
import type { TlsFiles } from "../platform/tls/source.ts";

/** The files for clients (RESP over TLS, HTTP), or null: there is no certificate. */
export function clientTlsFiles(config: TlsConfig): TlsFiles | null {
  if (config.tlsCertFile === null || config.tlsKeyFile === null) return null;
  return {
    certFile: config.tlsCertFile,
    keyFile: config.tlsKeyFile,
    keyPassphraseFile: config.tlsKeyPassphraseFile,
    caFile: config.tlsCaCertFile,
    caDirectory: config.tlsCaCertDirectory,
    crlFile: config.tlsCrlFile,
  };
}

/**
 * The files for peer links, or null. A single node has them only with `peer-tls-cert-file`, which lets others join.
 * Client certificates alone never open the peer port.
 */
export function peerTlsFiles(config: NodeConfig): TlsFiles | null {
  if (!hasPeersOrSeeds(config) && config.peerTlsCertFile === null) return null;
  if (config.peerPort === null) return null;
  const certFile = config.peerTlsCertFile ?? config.tlsCertFile;
  const keyFile = config.peerTlsKeyFile ?? config.tlsKeyFile;
  if (certFile === null || keyFile === null) return null;
  const ownKey = config.peerTlsKeyFile !== null;
  const ownAuthorities =
    config.peerTlsCaCertFile !== null || config.peerTlsCaCertDirectory !== null;
  return {
    certFile,
    keyFile,
    keyPassphraseFile:
      config.peerTlsKeyPassphraseFile ?? (ownKey ? null : config.tlsKeyPassphraseFile),
    caFile: ownAuthorities ? config.peerTlsCaCertFile : config.tlsCaCertFile,
    caDirectory: ownAuthorities ? config.peerTlsCaCertDirectory : config.tlsCaCertDirectory,
    crlFile: config.peerTlsCrlFile ?? (ownAuthorities ? null : config.tlsCrlFile),
  };
}
