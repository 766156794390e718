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

/** The settings that error messages name for each file. */
export type SettingNames = Readonly<ReturnType<typeof settingNames>>;

function settingNames(prefix: string) {
  return {
    cert: `${prefix}-cert-file`,
    key: `${prefix}-key-file`,
    passphrase: `${prefix}-key-passphrase-file`,
    authorities: `${prefix}-ca-cert-file`,
    authorityDirectory: `${prefix}-ca-cert-dir`,
    revocations: `${prefix}-crl-file`,
  };
}

const SYSLOG_SETTINGS: SettingNames = {
  ...settingNames("tls"),
  cert: "audit-syslog-cert-file",
  key: "audit-syslog-key-file",
  authorities: "audit-syslog-ca-cert-file",
};

/** Peer files may fall back to `tls-*` settings; see app/startup/boot/node-certificates.ts. */
export const SETTING_NAMES: Readonly<Record<CredentialUse, SettingNames>> = {
  clients: settingNames("tls"),
  peers: settingNames("peer-tls"),
  syslog: SYSLOG_SETTINGS,
};
