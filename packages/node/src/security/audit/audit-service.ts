/** The node's interface to the audit log, whether it is enabled or not. */
import type { AuditAnchors } from "../access-state.ts";
import type { AuditLogView, AuditPage, AuditStatus } from "./audit-log-view.ts";
import type { AuditSettings } from "../../config/table/audit-settings.ts";
import type { AuditClient, AuditTrail } from "./audit-trail.ts";
import { NO_HASH } from "./record.ts";

const OFF: AuditPage = { ok: false, errorText: "ERR the audit log is off (audit no)" };

export class AuditOff implements AuditService {
  readonly log: AuditLogView = this;
  start(): Promise<void> {
    return Promise.resolve();
  }

  attachAnchors(): void {}

  applySettings(): void {}

  close(): Promise<void> {
    return Promise.resolve();
  }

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

export interface AuditService extends AuditTrail, AuditLogView {
  readonly log: AuditLogView;
  /** Like `readBy`, for a reader that is not a RESP connection. */
  readAs(reader: AuditClient): void;
  /**
   * Opens the files and resumes the chain. Events recorded before this call are buffered until then.
   * @throws AuditError if the files or settings are unusable, because a node must not start without a working audit log
   */
  start(): Promise<void>;
  /**
   * Starts committing the hash chain's head to the Raft log ("anchoring"), once `isCaughtUp` reports that the node has
   * applied the proposals of its earlier processes.
   */
  attachAnchors(anchors: AuditAnchors, isCaughtUp: () => boolean): void;
  /** Applies the settings that CONFIG SET can change at run time. */
  applySettings(settings: Pick<AuditSettings, "auditKeys" | "auditOnFailure">): void;
  /** Flushes queued records for at most a few seconds. Later events are dropped. */
  close(): Promise<void>;
}
