/** The leader's measure of how far each standby node is behind. */
import type { Index } from "@ferrite/raft";
import type { StandbyLag } from "../replica/replica-view.ts";

/** Beyond this many samples, every second one is dropped. That can only make a reported lag longer. */
export const LAG_SAMPLES_MAX = 1024;

export interface CommitSample {
  readonly commitIndex: Index;
  readonly atMs: number;
}

export class CommitHistory {
  /** Oldest first. Each holds the last time at which its index was the commit index. */
  #samples: CommitSample[] = [];

  /** `slowestIndex` is the lowest match index of any standby node. Samples before it are no longer needed. */
  record(sample: CommitSample, slowestIndex: Index): void {
    const samples = this.#samples;
    if (samples.at(-1)?.commitIndex === sample.commitIndex) samples.pop();
    samples.push(sample);
    const needed = samples.findLastIndex(({ commitIndex }) => commitIndex <= slowestIndex);
    if (needed > 0) samples.splice(0, needed);
    if (samples.length > LAG_SAMPLES_MAX) this.#samples = samples.filter((_, at) => at % 2 === 0);
  }

  clear(): void {
    this.#samples = [];
  }

  /** The time is that since the node last had every committed entry, but at most that since the first sample. */
  lagOf(matchIndex: Index, now: CommitSample): StandbyLag {
    if (matchIndex >= now.commitIndex) return { entries: 0, ms: 0 };
    const complete = this.#samples.findLast(({ commitIndex }) => commitIndex <= matchIndex);
    const sinceMs = (complete ?? this.#samples.at(0) ?? now).atMs;
    return { entries: now.commitIndex - matchIndex, ms: Math.round(now.atMs - sinceMs) };
  }
}
