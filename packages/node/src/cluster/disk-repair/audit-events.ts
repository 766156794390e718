/** The audit log events for disk corruption. */
import type { Damage } from "@ferrite/storage";
import type { AuditEvent } from "../../security/audit/audit-trail.ts";
import type { DamageFacts } from "./group-disk.ts";
import type { RenewedIdentity } from "./renewal.ts";

/** The limit on corrupt locations named in one event. The node's log lists all of them. */
const NAMED_DAMAGES_MAX = 4;

/** Corrupt data was found on disk, and the node continues without it. */
export function diskRepaired({ damages, floor }: DamageFacts): AuditEvent {
  const named = damages.slice(0, NAMED_DAMAGES_MAX).map(describe);
  const more = damages.length - named.length;
  return {
    category: "node",
    action: "disk.repaired",
    severity: "alert",
    outcome: "success",
    before: [...named, ...(more > 0 ? [`and ${more} more`] : [])].join("; "),
    after:
      floor === null
        ? "nothing that was acknowledged is missing"
        : `entries up to ${floor.index} of term ${floor.term} come from the other nodes`,
  };
}

/** The node's vote was unreadable, so it has taken a new ID. */
export function identityRenewed({ identity, formerIds }: RenewedIdentity): AuditEvent {
  return {
    category: "node",
    action: "disk.identity-renewed",
    severity: "alert",
    outcome: "success",
    before: formerIds.at(-1) ?? "",
    after: identity.id,
  };
}

function describe({ file, offsetBytes, reason }: Damage): string {
  return `${file} at byte ${offsetBytes}: ${reason}`;
}
