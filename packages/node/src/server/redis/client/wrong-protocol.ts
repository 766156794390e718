/** Records connections that are rejected for speaking HTTP, or plaintext where TLS is required. */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { connectionRefused } from "../../../security/audit/events.ts";
import type { ConnectionHost } from "./connection-host.ts";
import type { ClientView } from "../../../security/client/client-view.ts";

/** With require-tls, the connection is closed so that nothing more is exposed in plaintext. */
export function notePlaintext(host: ConnectionHost, client: ClientView): void {
  host.tls.plaintextRefusals++;
  const refusal = { kind: "tls", reason: "TLS is required (require-tls)" } as const;
  host.audit.record(connectionRefused(auditClient(client), refusal));
}

/** An HTTP request on this port may come from a browser that a web page uses for a cross-protocol attack. */
export function noteHttp(host: ConnectionHost, client: ClientView): void {
  host.logger.warn(
    { client: client.id, address: client.address },
    "possible attack: an HTTP request was sent to the RESP port; connection closed",
  );
  const reason = "an HTTP request was sent to the RESP port";
  const refusal = { kind: "cross-protocol", reason } as const;
  host.audit.record(connectionRefused(auditClient(client), refusal));
}
