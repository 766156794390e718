/** The certificate files and requirements for one kind of connection (`CredentialUse`). */
import type { X509Certificate } from "node:crypto";
import type { CredentialUse } from "./live-credentials.ts";

/** Optional paths are null if they are not configured. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly keyPassphraseFile: string | null;
  /** The CAs for verifying the other side. Null if there is only a directory, or no verification. */
  readonly caFile: string | null;
  readonly caDirectory: string | null;
  readonly crlFile: string | null;
}

/** The settings that error messages name for each file. */
export interface SettingNames {
  readonly cert: string;
  readonly key: string;
  readonly passphrase: string;
  readonly authorities: string;
  readonly authorityDirectory: string;
  readonly revocations: string;
}

export interface CredentialSource {
  /** Equal for sources that yield the same credentials. */
  readonly key: string;
  readonly use: CredentialUse;
  readonly files: TlsFiles;
  readonly settings: SettingNames;
  /** tls-crl-stale. */
  readonly staleLists: "accept" | "refuse";
  /** An extra check of the node's certificate, such as its name. Returns the problem, or null. */
  readonly require: ((certificate: X509Certificate) => string | null) | null;
}

const CLIENT_SETTINGS: SettingNames = {
  cert: "tls-cert-file",
  key: "tls-key-file",
  passphrase: "tls-key-passphrase-file",
  authorities: "tls-ca-cert-file",
  authorityDirectory: "tls-ca-cert-dir",
  revocations: "tls-crl-file",
};

const PEER_SETTINGS: SettingNames = {
  cert: "peer-tls-cert-file",
  key: "peer-tls-key-file",
  passphrase: "peer-tls-key-passphrase-file",
  authorities: "peer-tls-ca-cert-file",
  authorityDirectory: "peer-tls-ca-cert-dir",
  revocations: "peer-tls-crl-file",
};

const SYSLOG_SETTINGS: SettingNames = {
  ...CLIENT_SETTINGS,
  cert: "audit-syslog-cert-file",
  key: "audit-syslog-key-file",
  authorities: "audit-syslog-ca-cert-file",
};

/** Peer files may fall back to `tls-*` settings; see app/startup/boot/node-certificates.ts. */
export const SETTING_NAMES: Readonly<Record<CredentialUse, SettingNames>> = {
  clients: CLIENT_SETTINGS,
  peers: PEER_SETTINGS,
  syslog: SYSLOG_SETTINGS,
};
