/** Events about the audit log itself, and the chain's starting point after recovery. */
import type { AuditClient, AuditEvent } from "./audit-trail.ts";
import type { ChainHead } from "./audit-log-view.ts";
import { CHAIN_STARTED, NO_HASH } from "./record.ts";
import { randomBytes } from "node:crypto";
import type { ChainStart } from "./chain.ts";
import type { Recovered } from "./files/recovery.ts";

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
    const hash = lastHash === null ? {} : { hash: lastHash };
    return [chainStarted(problem, { sequence, ...hash })];
  }
  return recovered.tornBytes > 0 ? [tornTailCut(recovered.tornBytes, recovered.file.name)] : [];
}

function own(event: Omit<AuditEvent, "category" | "outcome">, failed = true): AuditEvent {
  return { ...event, category: "audit", outcome: failed ? "failure" : "success" };
}

/** The first record of a chain. `follows` is the head of the previous chain, if there was one. */
export function chainStarted(reason: string, follows: Partial<ChainHead> | null): AuditEvent {
  const hash = follows?.hash === undefined || follows.hash === NO_HASH ? "unknown" : follows.hash;
  return follows === null
    ? own({ action: CHAIN_STARTED, severity: "notice", reason }, false)
    : own({
        action: CHAIN_STARTED,
        severity: "alert",
        reason,
        before: `${follows.sequence ?? "unknown"}:${hash}`,
      });
}

export function tornTailCut(bytes: number, file: string): AuditEvent {
  const reason = `an unfinished record of ${bytes} bytes at the end of ${file} was truncated`;
  return own({ action: "audit.torn", severity: "warning", reason });
}

export function eventsDropped(count: number): AuditEvent {
  const reason = `${count} events were not recorded: the queue was full`;
  return own({ action: "audit.dropped", severity: "alert", reason });
}

export function sinkDropped(sink: string, count: number): AuditEvent {
  const reason = `${count} records did not reach ${sink}`;
  return own({ action: "audit.sink.dropped", severity: "warning", reason });
}

export function writingFailed(error: Error): AuditEvent {
  return own({ action: "audit.file.failed", severity: "alert", reason: error.message });
}

export function writingRecovered(): AuditEvent {
  return own({ action: "audit.file.recovered", severity: "notice" }, false);
}

export function fileTampered(file: string): AuditEvent {
  const reason = `${file} was removed, replaced or truncated by another process; a new file was started`;
  return own({ action: "audit.file.tampered", severity: "alert", reason });
}

export function fileRemoved(file: string): AuditEvent {
  const reason = `${file} was removed: audit-keep-files`;
  return own({ action: "audit.file.removed", severity: "info", reason }, false);
}

export function auditLogRead(client: AuditClient): AuditEvent {
  return { ...own({ action: "audit.read", severity: "notice" }, false), client };
}

/**
 * The local record does not match the anchor: the hash that this node committed to the Raft log for that sequence
 * number.
 */
export function anchorMismatch(anchor: ChainHead, found: string | null): AuditEvent {
  return own({
    action: "audit.anchor.mismatch",
    severity: "alert",
    reason:
      "the cluster anchored a different record than the one in the files, which were changed or " +
      "truncated",
    before: `${anchor.sequence}:${anchor.hash}`,
    after: `${anchor.sequence}:${found ?? "missing"}`,
  });
}
