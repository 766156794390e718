/** Audit events for this node's certificates. They contain names, numbers, dates and reasons, never keys or passphrases. */
import type { CredentialEvent } from "../../platform/tls/live-credentials.ts";
import type { AuditEvent } from "./audit-trail.ts";
import { auditEvent } from "./events.ts";

const ENDING_NAMES = {
  leaf: "the certificate",
  authority: "the CA",
  revocation_list: "the",
} as const;

/** The actions: certificate.reloaded, certificate.refused, certificate.expiring, certificate.expired. */
export function credentialEvent(event: CredentialEvent): AuditEvent {
  const action = `certificate.${event.kind}`;
  if (event.kind === "refused") {
    return auditEvent("certificate", action, "alert", `${event.use}: ${event.text}`);
  }
  if (event.kind === "reloaded") {
    const { change, before, after } = event;
    const parts = (["identity", "trust", "revocations"] as const).filter((part) => change[part]);
    const reason = `${event.use}: ${parts.join(", ") || "settings"} (${event.cause})`;
    return { ...auditEvent("certificate", action, "notice"), reason, before, after };
  }
  const name = `${event.use}: ${ENDING_NAMES[event.ending.kind]} ${event.ending.name}`;
  const date = new Date(event.ending.untilMs).toISOString();
  if (event.kind === "expired") {
    return auditEvent("certificate", action, "alert", `${name} expired on ${date}`);
  }
  const reason = `${name} expires in ${event.daysLeft} days, on ${date}`;
  return { ...auditEvent("certificate", action, "warning"), reason };
}
