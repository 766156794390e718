/** Snapshot requests from commands such as SAVE, and the statistics for INFO. */
import type { SaveFacts, SavesView } from "../../../engine/commands/views/saves-view.ts";
import type { SnapshotCallback } from "./snapshot-requests.ts";

export interface SavesPorts {
  monotonicMs(): number;
  /** See SnapshotManager.ask. */
  ask(done: (answer: SnapshotCallback) => void): void;
}

export class Saves implements SavesView {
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

  get isSaving(): boolean {
    return this.#asked > 0;
  }

  save(done: (errorText: string | null) => void): void {
    this.#asked++;
    this.#ports.ask((answer) => {
      this.#asked--;
      // This also counts as a save if the latest snapshot was already current.
      if (answer.ok) this.#savedAtMs = this.#ports.monotonicMs();
      done(answer.ok ? null : answer.errorText);
    });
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
