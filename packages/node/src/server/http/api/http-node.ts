/** What the routes ask and steer. */
import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";
import type { ServerView } from "../../../engine/commands/views/server-view.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { AnswerService } from "../semantic-cache/answer-service.ts";
import type { ConsoleBackend } from "../console/console-backend.ts";
import type { SessionBook } from "../console/session-book.ts";
import type { SnapshotAnswer } from "../../../cluster/replica/snapshots/asked-snapshots.ts";

export interface ReloadedFiles {
  readonly certificates: readonly {
    readonly health: CredentialHealth;
    readonly hasChanged: boolean;
  }[];
  /** What is not good, and why; what was read before it goes on serving. */
  readonly refusals: readonly string[];
}

export interface HttpNode {
  readonly server: ServerView;
  readonly audit: AuditService;
  /** Where the log is. */
  readonly dataDirectory: string;
  /** Snapshots that this node has taken since its start. */
  snapshotsTaken(): number;
  /** See SnapshotKeeper.ask. */
  takeSnapshot(done: (answer: SnapshotAnswer) => void): void;
  /** Certificates, keys and tokens are read again from their files. */
  reloadFiles(): Promise<ReloadedFiles>;
  readonly drain: DrainControl;
  readonly console: Console;
  readonly answers: AnswerService;
}

/** What sessions of the console stand on. */
export interface Console {
  readonly backend: ConsoleBackend;
  readonly sessions: SessionBook;
}

/** A drained node is not ready, and does not lead if another can; it serves those who are connected. */
export interface DrainControl {
  readonly isDraining: boolean;
  /** Resolves when another node leads, or none took over in time. */
  begin(): Promise<void>;
  /** False when the node is being stopped: there is no way back. */
  end(): boolean;
}
