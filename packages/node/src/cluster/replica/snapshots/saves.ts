/** Snapshot requests from commands such as SAVE, and the statistics for INFO. */
import type { Index, SnapshotMeta } from "@ferrite/raft";

export interface TakenSnapshot {
  readonly meta: SnapshotMeta;
  /** The number of keys in the snapshot. */
  readonly keys: number;
}

export type SnapshotCallback =
  | { readonly ok: true; readonly snapshot: TakenSnapshot }
  | { readonly ok: false; readonly errorText: string };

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

/** `ask` is `SnapshotManager.ask`. */
type SavesPorts = { monotonicMs(): number; ask(done: (answer: SnapshotCallback) => void): void };

export class Saves {
  /** The requests that wait for a snapshot with at least this index. */
  requests: { readonly minimumIndex: Index; readonly done: (answer: SnapshotCallback) => void }[] =
    [];
  readonly #ports: SavesPorts;
  #asked = 0;
  #written = 0;
  #hasFailed = false;
  #savedAtMs: number | null = null;
  #beganAtMs: number | null = null;
  #lastTookMs: number | null = null;

  constructor(ports: SavesPorts) {
    this.#ports = ports;
  }

  /** Whether a requested snapshot is pending. */
  get isSaving(): boolean {
    return this.#asked > 0;
  }

  /** Calls `done` with null once everything applied so far is in a snapshot on disk, or with an error text. */
  save(done: (errorText: string | null) => void): void {
    this.#asked++;
    this.#ports.ask((answer) => {
      this.#asked--;
      // This also counts as a save if the latest snapshot was already current.
      if (answer.ok) this.#savedAtMs = this.#ports.monotonicMs();
      done(answer.ok ? null : answer.errorText);
    });
  }

  /** A snapshot has become durable. Requests that need a later index keep waiting for the next one. */
  answerRequests(snapshot: TakenSnapshot): void {
    const asked = this.requests;
    this.requests = asked.filter(({ minimumIndex }) => minimumIndex > snapshot.meta.index);
    for (const { minimumIndex, done } of asked) {
      if (minimumIndex <= snapshot.meta.index) done({ ok: true, snapshot });
    }
  }

  failRequests(errorText: string): void {
    for (const { done } of this.requests.splice(0)) done({ ok: false, errorText });
  }

  began(): void {
    this.#beganAtMs = this.#ports.monotonicMs();
  }

  written(): void {
    this.#end(false);
    this.#written++;
    this.#savedAtMs = this.#ports.monotonicMs();
  }

  failed(): void {
    this.#end(true);
  }

  givenUp(): void {
    this.#beganAtMs = null;
  }

  facts(): SaveFacts {
    const nowMs = this.#ports.monotonicMs();
    const since = (atMs: number | null): number | null => (atMs === null ? null : nowMs - atMs);
    return {
      written: this.#written,
      hasFailed: this.#hasFailed,
      savedAgoMs: since(this.#savedAtMs),
      lastTookMs: this.#lastTookMs,
      takesMs: since(this.#beganAtMs),
    };
  }

  #end(hasFailed: boolean): void {
    this.#hasFailed = hasFailed;
    if (this.#beganAtMs !== null) this.#lastTookMs = this.#ports.monotonicMs() - this.#beganAtMs;
    this.#beganAtMs = null;
  }
}
