/** The settings of the audit log. */
import { webUrl } from "../kinds/network-kinds.ts";
import { MEBIBYTE, GIBIBYTE, HOUR_MS, settingGroup, type ValuesOf } from "./setting.ts";
import { path, bytes, choice, integer, password, yesNo } from "../kinds/value-kinds.ts";

export type AuditKeyPolicy = "none" | "hash" | "names";
export type AuditSyncPolicy = "always" | "interval" | "no";
export type AuditFailurePolicy = "drop" | "block";

export const AUDIT_SETTINGS = settingGroup("audit", {
  auditEnabled: {
    name: "audit",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether logins, denials, changes to users and settings, dangerous commands and rejected " +
      "connections are recorded in the `audit` directory under `dir`. See " +
      "docs/operating/audit-log.md.",
    common: true,
  },
  auditKeys: {
    name: "audit-keys",
    kind: choice(["none", "hash", "names"]),
    defaultText: "hash",
    about:
      "How key names appear in audit records. hash: hashed, so equal names can be matched but " +
      "not read. names: in plain text. none: omitted. Values are never recorded.",
    live: true,
  },
  auditKeyFile: {
    name: "audit-key-file",
    kind: path,
    defaultMeaning: "none",
    about:
      "File with a secret of at least 16 bytes. With it, only holders of the secret can create " +
      "or verify the hash chain. It also replaces the cluster's key for hashing key names. Use the same secret on " +
      "all nodes.",
  },
  auditOnFailure: {
    name: "audit-on-failure",
    kind: choice(["drop", "block"]),
    defaultText: "drop",
    about:
      "What happens when audit records cannot be written (the disk is full) or a sink cannot " +
      "keep up. drop: commands run, and the lost records are counted. block: commands that must " +
      "be audited are rejected with AUDITFAIL.",
    live: true,
    common: true,
  },
  auditFsync: {
    name: "audit-fsync",
    kind: choice(["always", "interval", "no"]),
    defaultText: "interval",
    about:
      "When audit records are flushed to disk. always: after every write. interval: every " +
      "second. no: when the operating system decides, and before each anchor.",
  },
  auditFileBytes: {
    name: "audit-file-bytes",
    kind: bytes({ min: 256 * 1024, max: 16 * GIBIBYTE }),
    defaultText: "64mb",
    about: "Size at which an audit file is rotated.",
  },
  auditKeepFiles: {
    name: "audit-keep-files",
    kind: integer({ min: 2, max: 100_000 }),
    defaultText: "16",
    about: "Number of audit files to keep. The oldest file is deleted first.",
  },
  auditAnchorIntervalMs: {
    name: "audit-anchor-interval-ms",
    kind: integer({ min: 1000, max: 24 * HOUR_MS }),
    defaultText: "10000",
    about:
      "How often the hash of the newest audit record is anchored in the cluster, if there are " +
      "new records. Records written since the last anchor can be truncated without detection.",
  },
  auditRingEntries: {
    name: "audit-ring-entries",
    kind: integer({ min: 16, max: 1_000_000 }),
    defaultText: "4096",
    about:
      "Number of recent audit records kept in memory for FERRITE.AUDIT. Older records are read " +
      "from the files.",
  },
  auditQueueBytesMax: {
    name: "audit-queue-bytes",
    kind: bytes({ min: MEBIBYTE, max: 4 * GIBIBYTE }),
    defaultText: "16mb",
    about:
      "Maximum bytes of audit records queued for the disk, and separately for each sink. When a " +
      "queue is full, audit-on-failure applies.",
  },
  auditRepeatLimit: {
    name: "audit-repeat-limit",
    kind: integer({ min: 0, max: 1_000_000 }),
    defaultText: "10",
    about:
      "Number of identical failures, logins, or calls of KEYS, RESTORE, SORT or SORT_RO, from one " +
      "address that are recorded individually within ten seconds. Further ones are summarized in one " +
      "record. 0 records each one.",
  },
  auditStdout: {
    name: "audit-stdout",
    kind: yesNo,
    defaultText: "no",
    about: "Whether audit records are also printed to standard output, interleaved with the log.",
  },
  auditSyslog: {
    name: "audit-syslog",
    kind: webUrl(["tcp:", "tls:"]),
    defaultMeaning: "off",
    about:
      "Syslog server that receives every audit record (RFC 5424): `tls://host:6514`, or " +
      "`tcp://host:601` on a trusted network.",
  },
  auditSyslogCaCertFile: {
    name: "audit-syslog-ca-cert-file",
    kind: path,
    defaultMeaning: "the CAs that Node.js trusts",
    about: "CA certificate for verifying the syslog server (PEM). It is reloaded when it changes.",
  },
  auditSyslogCertFile: {
    name: "audit-syslog-cert-file",
    kind: path,
    defaultMeaning: "no client certificate",
    about:
      "Client certificate to present if the syslog server requests one (PEM). It is reloaded " +
      "when it changes.",
  },
  auditSyslogKeyFile: {
    name: "audit-syslog-key-file",
    kind: path,
    about: "Private key for audit-syslog-cert-file (PEM, not encrypted).",
  },
  auditOtlpUrl: {
    name: "audit-otlp-url",
    kind: webUrl(["https:", "http:"]),
    defaultMeaning: "off",
    about:
      "OpenTelemetry collector that receives every audit record (OTLP over HTTP, JSON): " +
      "`https://host:4318/v1/logs`.",
  },
  auditOtlpAuthorization: {
    name: "audit-otlp-authorization",
    kind: password,
    about: "The value of the Authorization header for audit-otlp-url, such as `Bearer ...`.",
    secret: true,
  },
  auditWebhookUrl: {
    name: "audit-webhook-url",
    kind: webUrl(["https:", "http:"]),
    defaultMeaning: "off",
    about: 'URL to which all audit records are posted in batches: `{"records":[...]}`.',
  },
  auditWebhookAuthorization: {
    name: "audit-webhook-authorization",
    kind: password,
    about: "The value of the Authorization header for audit-webhook-url, such as `Bearer ...`.",
    secret: true,
  },
});

export type AuditSettings = ValuesOf<typeof AUDIT_SETTINGS>;
