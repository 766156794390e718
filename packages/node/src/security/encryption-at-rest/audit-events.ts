/** Audit events for encryption at rest. They contain key names and IDs, never key material. */
import type { AuditClient, AuditEvent } from "../audit/audit-trail.ts";

/**
 * created: the first keyring was written. rewrap: the keyring was wrapped with the current key-encryption key.
 * rotate: a node key was added. settled: older node keys were dropped, and plaintext files are no longer accepted.
 */
export type AtRestAction = "created" | "rewrap" | "rotate" | "settled";

export function atRestChanged(change: {
  readonly action: AtRestAction;
  readonly client?: AuditClient | null;
  readonly before?: string;
  readonly after?: string;
  /** The reason for a failure. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { action, client, before, after, refusal } = change;
  return {
    category: "node",
    action: `at-rest.${action}`,
    severity: refusal === undefined ? "notice" : "alert",
    outcome: refusal === undefined ? "success" : "failure",
    ...(client === undefined || client === null ? {} : { client }),
    ...(before === undefined ? {} : { before }),
    ...(after === undefined ? {} : { after }),
    ...(refusal === undefined ? {} : { reason: refusal }),
  };
}
