/** A connection as the audit trail records it. */
import type { AuditClient } from "./audit-trail.ts";
import type { ClientEndpoints } from "../authentication/client-endpoints.ts";
import type { ClientTls } from "../../platform/tls/client-tls.ts";
import type { ClientView } from "../client/client-view.ts";

export function auditClient(client: ClientView): AuditClient {
  const { id, address, localAddress, name, database, user, tls } = client;
  return { id, address, localAddress, name, database, user, ...tlsFields(tls) };
}

/** Describes a connection that was refused before it became a client. */
export function auditEnds(
  { address, localAddress }: ClientEndpoints,
  tls: ClientTls | null,
): AuditClient {
  return { id: 0, address, localAddress, name: "", user: null, ...tlsFields(tls) };
}

function tlsFields(tls: ClientTls | null) {
  const certificate = tls?.certificate ?? null;
  return {
    isTls: tls !== null,
    certificateFingerprint: certificate?.fingerprint ?? null,
    certificateSerial: certificate?.serial ?? null,
    certificateSubject: certificate?.subject ?? null,
  };
}
