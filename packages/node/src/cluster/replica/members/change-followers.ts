/** Requests that wait for a membership change to be accepted or to finish. */
import { underWay, type MemberChange } from "../../../engine/membership/member.ts";

/** The number of past changes that are remembered for late requests. */
const REMEMBERED_MAX = 16;

interface Follower {
  readonly changeId: number;
  readonly until: "accepted" | "over";
  readonly deadlineMs: number;
  readonly done: (change: MemberChange | null) => void;
}

export class ChangeFollowers {
  readonly #followers: Set<Follower> = new Set();
  /** The last seen state of each change, by ID. */
  readonly #known: Map<number, MemberChange> = new Map();

  get isEmpty(): boolean {
    return this.#followers.size === 0;
  }

  /** Returns a function that cancels the wait without calling `done`. */
  add(follower: Follower): () => void {
    this.#followers.add(follower);
    this.#look(follower);
    return () => void this.#followers.delete(follower);
  }

  /** Records the current state of the newest change. */
  saw(change: MemberChange | null): void {
    if (change === null) return;
    this.#known.delete(change.id);
    this.#known.set(change.id, change);
    for (const id of this.#known.keys()) {
      if (this.#known.size <= REMEMBERED_MAX) break;
      this.#known.delete(id);
    }
    for (const follower of this.#followers) this.#look(follower);
  }

  tick(nowMs: number): void {
    for (const follower of this.#followers) {
      if (nowMs >= follower.deadlineMs) this.#answer(follower);
    }
  }

  /** Completes all waiting requests with the last known state. */
  stop(): void {
    for (const follower of this.#followers) this.#answer(follower);
  }

  #look(follower: Follower): void {
    const change = this.#known.get(follower.changeId);
    const isReached =
      change !== undefined &&
      (follower.until === "over" ? underWay(change) === null : change.phase !== "asked");
    // Only one change runs at a time, so a change that a snapshot has skipped must have finished.
    if (isReached || this.#isPast(follower.changeId)) this.#answer(follower);
  }

  #isPast(changeId: number): boolean {
    return [...this.#known.keys()].some((id) => id > changeId);
  }

  #answer(follower: Follower): void {
    if (!this.#followers.delete(follower)) return;
    follower.done(this.#known.get(follower.changeId) ?? null);
  }
}
