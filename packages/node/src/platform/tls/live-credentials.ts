/**
 * The certificates of a running node, as its listeners and dialers see them. They are always validated, and are
 * replaced when the files change. If new files are invalid, the previous certificates stay in use and `health` reports
 * it.
 */
import type { X509Certificate } from "node:crypto";
import type { SecureContextOptions } from "node:tls";

export type ExpiringKind = "leaf" | "authority" | "revocation_list";

/** An item that expires: the node's certificate, a CA or a revocation list. */
export interface Ending {
  readonly kind: ExpiringKind;
  /** The kind and fingerprint. */
  readonly id: string;
  /** For display. */
  readonly name: string;
  /** Unix ms. */
  readonly untilMs: number;
  /** The start of the validity period, in Unix ms. */
  readonly fromMs: number;
}

export type CredentialEvent = { readonly use: CredentialUse } & (
  | {
      readonly kind: "reloaded";
      readonly cause: ReloadCause;
      readonly change: CredentialChange;
      readonly before: string;
      readonly after: string;
    }
  | { readonly kind: "refused"; readonly cause: ReloadCause; readonly text: string }
  | { readonly kind: "expiring"; readonly ending: Ending; readonly daysLeft: number }
  | { readonly kind: "expired"; readonly ending: Ending }
);

/**
 * What a set of certificates is used for, called its "use". Appears in logs, metrics (label `use`), INFO and the audit
 * log.
 */
export type CredentialUse = "clients" | "peers" | "syslog";

/** What a reload has changed. */
export interface CredentialChange {
  /** The node's certificate or key. Only new connections are affected. */
  readonly identity: boolean;
  /** The CAs. Open connections must be verified again. */
  readonly trust: boolean;
  /** The revocation lists. Open connections must be verified again. */
  readonly revocations: boolean;
}

/** Why a presented certificate is rejected. `reason` is a metric label, and `text` is for the logs. */
export interface CertificateRefusal {
  readonly reason:
    | "missing"
    | "untrusted"
    | "expired"
    | "notYetValid"
    | "revoked"
    | "staleRevocationList"
    | "wrongUse"
    | "malformed";
  readonly text: string;
}

/** The validated contents of the files, as of one load (a generation). Immutable. */
export interface LoadedCredentials {
  /** Increases with every change. */
  readonly generation: number;
  /** The node's own certificate. */
  readonly certificate: X509Certificate;
  /**
   * Options for `node:tls`; the listener adds versions and ciphers. `allowPartialTrustChain` is set if a chain may end
   * at a CA that is not self-signed. Node.js honors it only for outgoing connections; see presented-chain.ts.
   */
  readonly contextOptions: Pick<
    SecureContextOptions,
    "cert" | "key" | "ca" | "allowPartialTrustChain"
  >;
  /** Whether CAs are configured for verifying the other side. */
  readonly hasAuthorities: boolean;
  /**
   * Verifies a presented chain, leaf first: path, dates, extended key usage and revocation. Used for new and resumed
   * connections, and for open ones after a change. Returns null if it is valid.
   */
  verify(
    chain: readonly X509Certificate[],
    usage: "client" | "server" | "both",
    nowMs: number,
  ): CertificateRefusal | null;
}

/** The status of one use, for INFO, metrics, readiness and `ferrite status`. */
export interface CredentialHealth {
  readonly use: CredentialUse;
  readonly certFile: string;
  readonly subject: string;
  /** Serial number in upper-case hex. */
  readonly serial: string;
  /** SHA-256 in upper-case hex without colons. */
  readonly fingerprint: string;
  /** Unix ms. */
  readonly validFromMs: number;
  readonly validUntilMs: number;
  /** It is time to renew: see expiry-watch.ts. */
  readonly endsSoon: boolean;
  /** The expiry times of the CAs, earliest first, in Unix ms. */
  readonly authoritiesUntilMs: readonly number[];
  /** The `nextUpdate` of each revocation list, earliest first; null for a list without one. */
  readonly listsUntilMs: readonly (number | null)[];
  /** The `thisUpdate` of the first of those lists, or null if there is none. */
  readonly listFromMs: number | null;
  /** Problems that do not prevent use, such as an expired CA or a stale list. */
  readonly warnings: readonly string[];
  /** Set while the files on disk are invalid and the previous ones are in use. */
  readonly refused: { readonly sinceMs: number; readonly text: string } | null;
  readonly generation: number;
  /** Counted since the start. */
  readonly reloads: {
    readonly changed: number;
    readonly unchanged: number;
    readonly refused: number;
  };
}

export type ReloadCause = "file" | "interval" | "signal" | "config" | "request";

export type ReloadOutcome =
  | { readonly result: "changed"; readonly change: CredentialChange }
  | { readonly result: "unchanged" }
  | { readonly result: "refused"; readonly text: string };

export interface LiveCredentials {
  readonly use: CredentialUse;
  current(): LoadedCredentials;
  health(): CredentialHealth;
  /** Called after `current` has changed, until the returned function is called. A listener must not throw. */
  onChange(listener: (now: LoadedCredentials, change: CredentialChange) => void): () => void;
  /** Reads the files again. Never rejects: problems are logged, and appear in the outcome and in `health`. */
  reload(cause: ReloadCause): Promise<ReloadOutcome>;
  /** Stops watching the files. */
  close(): void;
}
