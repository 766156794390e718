/** Backups that are being taken from this node: snapshots that stay until they were read, and the log that follows. */
import type { Index, SnapshotMeta } from "@ferrite/raft";
import type { ClientView } from "./client-view.ts";

/** Who has begun. Others may read on, so what it holds stays when it has gone, until its place is needed. */
export interface BackupReader {
  hasGone(): boolean;
}

export interface BackupsView {
  /**
   * Holds a snapshot with everything that was answered before, under a name that only who asked for it knows; without
   * `isFresh` with what this node has, also where nobody leads. `done` is called once: with what is held, or with an error.
   */
  begin(
    name: string,
    how: { readonly isFresh: boolean; readonly reader: BackupReader },
    done: (backup: SnapshotMeta | string) => void,
  ): void;
  /** Bytes of it; fewer than asked only at its end. An error when it is not held any more, or can not be read. */
  read(
    name: string,
    range: { readonly offsetBytes: number; readonly lengthBytes: number },
    done: (bytes: Uint8Array | string) => void,
  ): void;
  /** Records that the client has stored this backup. Returns an error if it is not held, otherwise null. */
  markStored(name: string, nowMs: number): string | null;
  /** It has been read. */
  end(name: string): void;
  /** From now on `log` answers to this name. An error, or null. */
  follow(name: string, reader: BackupReader): string | null;
  /**
   * What was applied behind an index, as bytes (`decodeEntries`); none when that was all. Null: it is not in memory any more, and a
   * new backup is needed. A text is an error.
   */
  log(name: string, after: Index): Uint8Array | string | null;
}

export interface RdbDownload {
  readonly client: Pick<ClientView, "push" | "outputBufferBytes" | "close">;
  /** 40 random characters, which announce the file and end it. */
  readonly mark: string;
  /** False once the client has left or lost its permission. */
  readonly isWanted: () => boolean;
}

/** `done` gets an error if nothing was sent. After a later failure, the connection is closed without the final mark. */
export type SendRdb = (download: RdbDownload, done: (errorText: string | null) => void) => void;
