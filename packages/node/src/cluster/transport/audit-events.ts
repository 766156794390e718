/** Audit events about peers, including unauthenticated ones. */
import type { PeerRefusal } from "./connection-refusal.ts";
import type { AuditEvent } from "../../security/audit/audit-trail.ts";

/**
 * A peer connection was refused or closed. The action is peer.refused.REASON, and the client is the other node with the
 * certificate that it presented.
 */
export function peerRefused(refusal: PeerRefusal): AuditEvent {
  const { reason, text, side, remote, peer, certificate, suppressed } = refusal;
  const repeated = suppressed === 0 ? "" : ` ${suppressed} similar events were not recorded.`;
  return {
    category: "connection",
    action: `peer.refused.${reason}`,
    severity: "warning",
    outcome: "failure",
    client: {
      id: 0,
      address: remote,
      localAddress: "",
      name: peer ?? "",
      user: null,
      isTls: certificate !== null,
      certificateFingerprint: certificate?.fingerprint ?? null,
      certificateSerial: certificate?.serial ?? null,
      certificateSubject: certificate?.subject ?? null,
    },
    reason: `${side === "dialed" ? "Dialed: " : ""}${text}${repeated}`,
  };
}
