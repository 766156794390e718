/** The snapshots of a node, as SAVE, LASTSAVE and INFO persistence speak of them. */
export interface SaveFacts {
  /** Written since the start. */
  readonly written: number;
  /** Whether the last one came to nothing. */
  readonly hasFailed: boolean;
  /** Since when everything written before is known to be in one; null: not since the start. */
  readonly savedAgoMs: number | null;
  /** How long the last one took; null: there was none. */
  readonly lastTookMs: number | null;
  /** How long the one that is being written takes by now; null: there is none. */
  readonly takesMs: number | null;
}

export interface SavesView {
  /** Somebody waits for one. */
  readonly isSaving: boolean;
  /** `done` is called when all that is applied now is in a snapshot on the disk: with null, or with why it is not. */
  save(done: (errorText: string | null) => void): void;
  facts(): SaveFacts;
}
