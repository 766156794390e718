/**
 * Decides when the leader sends its commit index in a message of its own. Followers normally learn it from the next append.
 * When the log is fully committed and no append follows, the leader pushes it, so that a read at another node finds the write.
 *
 * A client that sends write after write would make the leader push after each of them, which doubles the messages and makes
 * the spare follower sync every entry. During such a stream, the push therefore waits until the stream pauses.
 */
import type { Index, NodeId } from "@ferrite/raft";

/** During a stream, the push waits this long for the next write. */
export const STREAM_PAUSE_MS = 1;
/** Each write that follows the previous commit without a pause scores a point. This many points make a stream. */
export const STREAM_SCORE_MIN = 32;
/** A pause costs this many points per millisecond, so that a stream outlasts a garbage collection but not an idle period. */
const PAUSE_POINTS_PER_MS = 4;

export interface CommitPushPorts {
  push(): void;
  monotonicMs(): number;
  after(delayMs: number, run: () => void): void;
  planRound(): void;
}

export class CommitPush {
  readonly #ports: CommitPushPorts;
  #pushedIndex: Index = 0;
  /** When the log became fully committed; null while it has uncommitted entries. */
  #drainedMs: number | null = null;
  #drainedIndex: Index = 0;
  #streamOrigin: NodeId | null = null;
  #streamScore = 0;
  #isTimerSet = false;

  constructor(ports: CommitPushPorts) {
    this.#ports = ports;
  }

  /** Clients of `origin` have written. Writes that alternate between nodes may depend on each other, so they are no stream. */
  appended(origin: NodeId): void {
    const pauseMs = this.#pauseMs();
    const points = pauseMs < STREAM_PAUSE_MS ? 1 : -pauseMs * PAUSE_POINTS_PER_MS;
    const score = origin === this.#streamOrigin ? this.#streamScore + points : 0;
    this.#streamScore = Math.max(0, Math.min(score, 2 * STREAM_SCORE_MIN));
    this.#streamOrigin = origin;
    this.#drainedMs = null;
  }

  /** Called at the end of each round (pass of the replica's loop). Returns true if another round must follow. */
  check(commitIndex: Index, lastIndex: Index): boolean {
    if (commitIndex < lastIndex || commitIndex === this.#pushedIndex) return false;
    const isNew = this.#drainedMs === null || commitIndex !== this.#drainedIndex;
    if (isNew) {
      this.#drainedIndex = commitIndex;
      this.#drainedMs = this.#ports.monotonicMs();
    }
    if (this.#streamScore >= STREAM_SCORE_MIN && this.#pauseMs() < STREAM_PAUSE_MS) {
      this.#setTimer();
      return false;
    }
    // The clients that this round has replied to get one round to write again.
    if (isNew) return true;
    this.#pushedIndex = commitIndex;
    this.#ports.push();
    return false;
  }

  #pauseMs(): number {
    return this.#drainedMs === null ? 0 : this.#ports.monotonicMs() - this.#drainedMs;
  }

  #setTimer(): void {
    if (this.#isTimerSet) return;
    this.#isTimerSet = true;
    this.#ports.after(STREAM_PAUSE_MS, this.#onTimer);
  }

  readonly #onTimer = (): void => {
    this.#isTimerSet = false;
    if (this.#drainedMs !== null) this.#ports.planRound();
  };
}
