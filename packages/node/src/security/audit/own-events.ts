/** Events about the audit log itself, and the chain's starting point after recovery. */
import type { AuditEvent, AuditSeverity } from "./audit-trail.ts";
import type { ChainHead } from "./audit-log-view.ts";
import { CHAIN_STARTED, NO_HASH } from "./record.ts";
import { randomBytes } from "node:crypto";
import type { ChainStart } from "./chain.ts";
import type { Recovered } from "./files/recovery.ts";
import { auditEvent } from "./events.ts";

export function newChainId(): string {
  return randomBytes(8).toString("hex");
}

/** Returns the head that the next record links to. */
export function startOf(recovered: Recovered): ChainStart {
  if (recovered.kind === "resumed") return recovered.start;
  const sequence = recovered.kind === "damaged" ? recovered.sequence : 0;
  return { sequence, hash: NO_HASH, chain: newChainId() };
}

/** Returns the events that report what recovery found. A clean resume produces none. */
export function openingEvents(recovered: Recovered): AuditEvent[] {
  if (recovered.kind === "empty") return [chainStarted("the first record of this node", null)];
  if (recovered.kind === "damaged") {
    const { problem, sequence, lastHash } = recovered;
    return [chainStarted(problem, { sequence, hash: lastHash ?? NO_HASH })];
  }
  const { tornBytes, file } = recovered;
  const reason = `an unfinished record of ${tornBytes} bytes at the end of ${file.name} was truncated`;
  return tornBytes > 0 ? [auditFailure("audit.torn", "warning", reason)] : [];
}

/** The first record of a chain. `follows` is the head of the previous chain, if there was one. */
export function chainStarted(reason: string, follows: ChainHead | null): AuditEvent {
  if (follows === null) return { ...auditEvent("audit", CHAIN_STARTED, "notice"), reason };
  const before = `${follows.sequence}:${follows.hash === NO_HASH ? "unknown" : follows.hash}`;
  return { ...auditFailure(CHAIN_STARTED, "alert", reason), before };
}

export function auditFailure(action: string, severity: AuditSeverity, reason: string): AuditEvent {
  return auditEvent("audit", action, severity, reason);
}
