/** The node's interface to the audit log, whether it is enabled or not. */
import type { AuditLogView, AuditPage, AuditStatus } from "./audit-log-view.ts";
import { NO_HASH } from "./record.ts";
import type { EnabledAuditTrail } from "./enabled-audit-trail.ts";

export type AuditService = Pick<EnabledAuditTrail, keyof EnabledAuditTrail>;

const OFF: AuditPage = { ok: false, errorText: "ERR the audit log is off (audit no)" };

export class AuditOff implements AuditService {
  readonly log: AuditLogView = this;
  async start(): Promise<void> {}

  attachAnchors(): void {}

  applySettings(): void {}

  async close(): Promise<void> {}

  record(): void {}

  readBy(): void {}

  readAs(): void {}

  refusal(): string | null {
    return null;
  }

  status(): AuditStatus {
    return {
      enabled: false,
      head: { sequence: 0, hash: NO_HASH },
      chain: "",
      anchored: null,
      anchors: [],
      records: 0,
      dropped: 0,
      repeated: 0,
      sinks: [],
      refusal: null,
    };
  }

  newest(...[, done]: Parameters<AuditLogView["newest"]>): void {
    done(OFF);
  }

  since(...[, , done]: Parameters<AuditLogView["since"]>): void {
    done(OFF);
  }

  follow(...[, done]: Parameters<AuditLogView["follow"]>): () => void {
    done(OFF);
    return () => undefined;
  }
}
