/**
 * The interface for recording audit events. Callers must omit secrets; the functions in events.ts do that for each kind of event.
 *
 * Texts from a client (user, name, command, keys) are byte strings, as `Argv.latin1` returns them. The audit log decodes and
 * truncates them (readable-text.ts, limits.ts).
 */

import type { AuditView } from "./audit-log-view.ts";

export const AUDIT_CATEGORIES = [
  "auth",
  "denial",
  "acl",
  "config",
  "command",
  "membership",
  "connection",
  "node",
  // This node's certificates: reloaded, refused or expiring.
  "certificate",
  // Events about the audit log itself: a new chain, a torn record, dropped events or a failed sink.
  "audit",
] as const;

export type AuditCategory = (typeof AUDIT_CATEGORIES)[number];

export type AuditSeverity = "info" | "notice" | "warning" | "alert";

/** The client that caused an event. */
export interface AuditClient {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly name: string;
  /** The selected database. Defaults to 0. */
  readonly database?: number;
  /** Null before authentication. */
  readonly user: string | null;
  readonly isTls: boolean;
  /** SHA-256 of the client's certificate, hex; null without one. */
  readonly certificateFingerprint: string | null;
  /** The certificate's serial number in hex. The subject below is for display. */
  readonly certificateSerial?: string | null;
  readonly certificateSubject?: string | null;
}

export interface AuditEvent {
  readonly category: AuditCategory;
  /** A dotted event name, such as "auth.accepted", "acl.setuser" or "connection.refused.protected-mode". */
  readonly action: string;
  readonly severity: AuditSeverity;
  readonly outcome: "success" | "failure";
  readonly client?: AuditClient | undefined;
  /** Overrides the client's user, for example with the name tried in a failed AUTH. */
  readonly user?: string | undefined;
  /** See `AuthenticationMethod`. */
  readonly method?: string | undefined;
  /** Full name of the command, lower case. */
  readonly command?: string | undefined;
  /** Key names, recorded as `audit-keys` allows. Values are never recorded. */
  readonly keys?: readonly string[] | undefined;
  /** A readable explanation, without secrets. */
  readonly reason?: string | undefined;
  /** The state before and after a change, without secrets. */
  readonly before?: string | undefined;
  readonly after?: string | undefined;
  /** Log position of the change. */
  readonly index?: number | undefined;
  readonly term?: number | undefined;
}

export interface AuditTrail extends AuditView {
  /** Never throws and never waits. */
  record(event: AuditEvent): void;
}
