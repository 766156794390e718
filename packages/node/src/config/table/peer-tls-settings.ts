/** The settings of TLS between nodes. Unset files fall back to those for clients; see tls-files.ts. */
import { path } from "../kinds/value-kinds.ts";
import { sanPatterns } from "../kinds/tls-kinds.ts";
import { settingGroup, type ValuesOf } from "./setting.ts";

export const PEER_TLS_SETTINGS = settingGroup("cluster", {
  peerTlsCertFile: {
    name: "peer-tls-cert-file",
    kind: path,
    defaultMeaning: "tls-cert-file",
    about:
      "This node's certificate for peer connections (PEM). Required with peers, because nodes " +
      "connect only over mutual TLS.",
    live: true,
    common: true,
  },
  peerTlsKeyFile: {
    name: "peer-tls-key-file",
    kind: path,
    defaultMeaning: "tls-key-file",
    about: "Private key for peer-tls-cert-file (PEM).",
    live: true,
    common: true,
  },
  peerTlsKeyPassphraseFile: {
    name: "peer-tls-key-passphrase-file",
    kind: path,
    defaultMeaning: "the passphrase of tls-key-file, if peers use that key",
    about: "A file whose first line is the passphrase of peer-tls-key-file.",
    live: true,
  },
  peerTlsCaCertFile: {
    name: "peer-tls-ca-cert-file",
    kind: path,
    defaultMeaning: "tls-ca-cert-file",
    about: "CA certificates for verifying other nodes (PEM).",
    live: true,
    common: true,
  },
  peerTlsCaCertDirectory: {
    name: "peer-tls-ca-cert-dir",
    kind: path,
    defaultMeaning: "tls-ca-cert-dir, if no separate peer CA is set",
    about:
      "Directory of CA certificates for peers; its .pem, .crt and .cer files are read. Other " +
      "content in those files is ignored with a warning.",
    live: true,
  },
  peerTlsCrlFile: {
    name: "peer-tls-crl-file",
    kind: path,
    defaultMeaning: "tls-crl-file, if no separate peer CA is set",
    about: "Certificate revocation lists for node certificates (PEM or DER).",
    live: true,
  },
  peerAllowedSan: {
    name: "peer-allowed-san",
    kind: sanPatterns,
    defaultMeaning: "certificates must cover the node's name",
    about:
      "Patterns for node certificates that do not contain the node's name, such as " +
      "`*.ferrite.svc.cluster.local` or `spiffe://example.org/ferrite/*`. A peer's certificate " +
      "must have a DNS or URI name that matches one of them. `*` matches one label or path " +
      "segment, and `{name}` stands for the node's name.",
    live: true,
  },
});

export type PeerTlsConfig = ValuesOf<typeof PEER_TLS_SETTINGS>;
