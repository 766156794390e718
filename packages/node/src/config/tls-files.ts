/**
 * Which files each port of a node takes its certificates from. Peers use those of clients unless they have their own;
 * with authorities of their own they have their own revocation lists too.
 */
import { seeksOthers } from "./founders.ts";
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
 * The files for links to other nodes; null for none. A cluster of one has them only when they were given for that
 * (peer-tls-cert-file): then others may join it. Certificates for clients alone open no port for nodes.
 */
export function peerTlsFiles(config: NodeConfig): TlsFiles | null {
  if (!seeksOthers(config) && config.peerTlsCertFile === null) return null;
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
