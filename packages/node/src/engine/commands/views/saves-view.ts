/** This node's snapshots, for SAVE, LASTSAVE and INFO persistence. */
export interface SaveFacts {
  /** The number of snapshots written since startup. */
  readonly written: number;
  /** Whether the last snapshot failed. */
  readonly hasFailed: boolean;
  /** The time since all writes were last known to be in a snapshot; null if that has not happened since startup. */
  readonly savedAgoMs: number | null;
  /** The duration of the last snapshot, or null. */
  readonly lastTookMs: number | null;
  /** The elapsed time of the snapshot in progress, or null. */
  readonly takesMs: number | null;
}

export interface SavesView {
  /** Whether a requested snapshot is pending. */
  readonly isSaving: boolean;
  /** Calls `done` with null once everything applied so far is in a snapshot on disk, or with an error text. */
  save(done: (errorText: string | null) => void): void;
  facts(): SaveFacts;
}
