/** A connection as the audit trail records it. */
import type { AuditClient } from "./audit-trail.ts";
import type { ClientEndpoints } from "../authentication/client-endpoints.ts";
import type { ClientTls } from "../../platform/tls/client-tls.ts";
import type { ClientView } from "../client/client-view.ts";

export function auditClient(client: ClientView): AuditClient {
  return {
    id: client.id,
    address: client.address,
    localAddress: client.localAddress,
    name: client.name,
    database: client.database,
    user: client.user,
    ...tlsFields(client.tls),
  };
}

/** Describes a connection that was refused before it became a client. */
export function auditEnds(
  { address, localAddress }: ClientEndpoints,
  tls: ClientTls | null,
): AuditClient {
  return { id: 0, address, localAddress, name: "", user: null, ...tlsFields(tls) };
}

function tlsFields(
  tls: ClientTls | null,
): Omit<AuditClient, "id" | "address" | "localAddress" | "name" | "user"> {
  const certificate = tls?.certificate ?? null;
  return {
    isTls: tls !== null,
    certificateFingerprint: certificate?.fingerprint ?? null,
    certificateSerial: certificate?.serial ?? null,
    certificateSubject: certificate?.subject ?? null,
  };
}
