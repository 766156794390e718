/** The parts of the node that routes use. */
import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";
import type { ServerView } from "../../commands/server-view.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { SemanticCacheService } from "../semantic-cache/cache-service.ts";
import type { ConsoleBackend } from "../console/console-backend.ts";
import type { DataService } from "../console/data-service.ts";
import type { ConsoleSessions } from "../console/sessions.ts";
import type { SnapshotCallback } from "../../../cluster/replica/snapshots/saves.ts";

export interface ReloadedFiles {
  readonly certificates: readonly {
    readonly health: CredentialHealth;
    readonly hasChanged: boolean;
  }[];
  /** Why files were rejected. Their previous contents stay in use. */
  readonly refusals: readonly string[];
}

export interface HttpNode {
  readonly server: ServerView;
  readonly audit: AuditService;
  /** The directory that holds the log. */
  readonly dataDirectory: string;
  /** Snapshots taken since the node started. */
  snapshotsTaken(): number;
  /** See SnapshotManager.ask. */
  takeSnapshot(done: (answer: SnapshotCallback) => void): void;
  /** Reloads certificates, keys and tokens from their files. */
  reloadFiles(): Promise<ReloadedFiles>;
  readonly drain: DrainControl;
  readonly console: Console;
  readonly answers: SemanticCacheService;
}

/** The services behind console sessions. */
export interface Console {
  readonly backend: ConsoleBackend;
  readonly sessions: ConsoleSessions;
  readonly data: () => Promise<DataService>;
}

/** A draining node reports that it is not ready and gives up leadership if it can, but still serves its clients. */
export interface DrainControl {
  readonly isDraining: boolean;
  /** Resolves when another node leads, or the transfer has timed out. */
  begin(): Promise<void>;
  /** Returns false if the node is stopping, which cannot be undone. */
  end(): boolean;
}
