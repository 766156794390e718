/** Who asked for a snapshot and waits for it: whatever was applied when they asked is in the one that they are told of. */
import type { Index, SnapshotMeta } from "@ferrite/raft";

export interface TakenSnapshot {
  readonly meta: SnapshotMeta;
  /** Keys in it. */
  readonly keys: number;
}

/** What became of it, or why there is none. */
export type SnapshotAnswer =
  | { readonly ok: true; readonly snapshot: TakenSnapshot }
  | { readonly ok: false; readonly errorText: string };

interface Question {
  readonly minimumIndex: Index;
  readonly done: (answer: SnapshotAnswer) => void;
}

export class AskedSnapshots {
  #waiting: readonly Question[] = [];

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  add(minimumIndex: Index, done: (answer: SnapshotAnswer) => void): void {
    this.#waiting = [...this.#waiting, { minimumIndex, done }];
  }

  /** One is durable. It may have been on its way already when some of them asked: those wait for the next. */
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
