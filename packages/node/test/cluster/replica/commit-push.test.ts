import { describe, expect, it } from "vitest";
import {
  CommitPush,
  STREAM_PAUSE_MS,
  STREAM_SCORE_MIN,
} from "../../../src/cluster/replica/writes/commit-push.ts";

/** A fake leader that runs CommitPush on virtual time and counts the commit notifications that it sends. */
class Leader {
  pushes = 0;
  #nowMs = 0;
  #index = 0;
  #timers: { atMs: number; run: () => void }[] = [];
  readonly push = new CommitPush({
    push: () => this.pushes++,
    monotonicMs: () => this.#nowMs,
    after: (delayMs, run) => this.#timers.push({ atMs: this.#nowMs + delayMs, run }),
    planRound: () => this.#rounds(),
  });

  /** Commits `count` writes, each followed by a pause of `pauseMs`. Returns the number of commit notifications that they caused. */
  write(count: number, pauseMs: number, origin = (_write: number) => "a"): number {
    const before = this.pushes;
    for (let write = 0; write < count; write++) {
      this.push.appended(origin(write));
      this.wait(0.5);
      this.#index++;
      this.#rounds();
      this.wait(pauseMs);
    }
    return this.pushes - before;
  }

  wait(delayMs: number): void {
    const endMs = this.#nowMs + delayMs;
    while (this.#timers.length > 0 && this.#timers[0].atMs <= endMs) {
      const timer = this.#timers.shift()!;
      this.#nowMs = timer.atMs;
      timer.run();
    }
    this.#nowMs = endMs;
  }

  #rounds(): void {
    if (this.push.check(this.#index, this.#index)) {
      expect(this.push.check(this.#index, this.#index)).toBe(false);
    }
  }
}

describe("a separate message that notifies followers of the commit index", () => {
  it("is sent once if no entry is appended between two checks of the commit index", () => {
    const leader = new Leader();
    expect([leader.push.check(5, 5), leader.pushes]).toEqual([true, 0]);
    expect([leader.push.check(5, 5), leader.pushes]).toEqual([false, 1]);
    expect([leader.push.check(5, 5), leader.pushes]).toEqual([false, 1]);
  });

  it("is skipped if an entry, which carries the commit index anyway, is appended before the next check", () => {
    const leader = new Leader();
    expect([leader.push.check(5, 5), leader.push.check(5, 6)]).toEqual([true, false]);
    expect(leader.pushes).toBe(0);
  });

  it("is sent after every write if writes are infrequent", () => {
    expect(new Leader().write(100, 5)).toBe(100);
  });

  it("is skipped during a stream of writes, and is sent when the stream pauses", () => {
    const leader = new Leader();
    expect(leader.write(1000, 0.125)).toBe(STREAM_SCORE_MIN);
    leader.wait(2 * STREAM_PAUSE_MS);
    expect(leader.pushes).toBe(STREAM_SCORE_MIN + 1);
  });

  it("is still skipped after a short pause in a stream of writes, but not after an idle period", () => {
    const leader = new Leader();
    leader.write(100, 0.125);
    leader.wait(3);
    expect(leader.write(10, 0.125)).toBe(0);
    leader.wait(100);
    expect(leader.write(10, 0.125)).toBe(10);
  });

  it("is sent after every write if rapid writes come alternately from two nodes", () => {
    expect(new Leader().write(100, 0.125, (write) => (write % 2 === 0 ? "a" : "b"))).toBe(100);
  });
});
