/** Backups in progress on this node: retained snapshots, and readers that follow the log. */
import type { Index, SnapshotMeta } from "@ferrite/raft";

/**
 * The client that began a backup. The backup outlives this client, because another connection may continue reading it.
 * A backup whose client has gone is dropped when the limit on concurrent backups is reached.
 */
export interface BackupReader {
  hasGone(): boolean;
}

export interface BackupRequest {
  /** The snapshot must contain every acknowledged write. Otherwise it is this node's local state, which needs no leader. */
  readonly isFresh: boolean;
  /** The client will also read the segments of cold values. Without this, a snapshot that names any is refused. */
  readonly withSegments: boolean;
  readonly reader: BackupReader;
}

export interface BackupsView {
  /** Retains a snapshot under a secret `name`. `done` is called once, with the snapshot or an error text. */
  begin(name: string, request: BackupRequest, done: (backup: SnapshotMeta | string) => void): void;
  /**
   * Reads a byte range of the snapshot and of its segments, which follow it in the order of their IDs. The result is
   * shorter only at the end of one of them. Gives an error text if the snapshot was released or is unreadable.
   */
  read(
    name: string,
    range: { readonly offsetBytes: number; readonly lengthBytes: number },
    done: (bytes: Uint8Array | string) => void,
  ): void;
  /** Records that the client has stored this backup. Returns an error if it is not held, otherwise null. */
  markStored(name: string, nowMs: number): string | null;
  /** Records that the client has archived the log, and when it will do so again. Returns an error if it does not follow the log. */
  markArchived(name: string, dueMs: number): string | null;
  /** Releases the backup. */
  end(name: string): void;
  /** Registers `name` for `log`. Returns an error text or null. */
  follow(name: string, reader: BackupReader): string | null;
  /**
   * Returns the applied entries after an index, encoded for `decodeEntries`, and empty if there are none. Null means
   * that they are no longer in memory, so a new backup is needed. A string is an error.
   */
  log(name: string, after: Index): Uint8Array | string | null;
}
