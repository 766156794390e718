/** Requests that wait for a snapshot. Each gets one that contains everything applied when it was made. */
import type { Index, SnapshotMeta } from "@ferrite/raft";

export interface TakenSnapshot {
  readonly meta: SnapshotMeta;
  /** The number of keys in the snapshot. */
  readonly keys: number;
}

export type SnapshotCallback =
  | { readonly ok: true; readonly snapshot: TakenSnapshot }
  | { readonly ok: false; readonly errorText: string };

interface Question {
  readonly minimumIndex: Index;
  readonly done: (answer: SnapshotCallback) => void;
}

export class SnapshotRequests {
  #waiting: readonly Question[] = [];

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  add(minimumIndex: Index, done: (answer: SnapshotCallback) => void): void {
    this.#waiting = [...this.#waiting, { minimumIndex, done }];
  }

  /** A snapshot has become durable. Requests that need a later index keep waiting for the next one. */
  taken(snapshot: TakenSnapshot): void {
    const asked = this.#waiting;
    this.#waiting = asked.filter(({ minimumIndex }) => minimumIndex > snapshot.meta.index);
    for (const { minimumIndex, done } of asked) {
      if (minimumIndex <= snapshot.meta.index) done({ ok: true, snapshot });
    }
  }

  failed(errorText: string): void {
    const asked = this.#waiting;
    this.#waiting = [];
    for (const { done } of asked) done({ ok: false, errorText });
  }
}
