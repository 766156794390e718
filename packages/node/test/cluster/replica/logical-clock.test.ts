import { describe, expect, it } from "vitest";
import { AHEAD_MS_MAX, LogicalClock } from "../../../src/cluster/replica/clocks/logical-clock.ts";

function machine(): { wallMs: number; monotonicMs: number; clock: LogicalClock } {
  const time = { wallMs: 1_000_000, monotonicMs: 50 };
  return Object.assign(time, {
    clock: new LogicalClock({ nowMs: () => time.wallMs, monotonicMs: () => time.monotonicMs }),
  });
}

describe("the cluster's clock as one node sees it", () => {
  it("is the wall clock on a leader", () => {
    const time = machine();
    time.clock.lead(true);
    time.wallMs += 7;
    expect(time.clock.nowMs()).toBe(1_000_007);
  });

  it("advances on a follower from the time that the leader last sent, regardless of the local wall clock", () => {
    const time = machine();
    time.clock.heard(5_000_000);
    time.wallMs -= 900_000;
    time.monotonicMs += 30;
    expect(time.clock.nowMs()).toBe(5_000_030);
  });

  it("does not go backwards when the wall clock is set back, or when a new leader's time is earlier than an applied entry", () => {
    const time = machine();
    time.clock.lead(true);
    expect(time.clock.nowMs()).toBe(1_000_000);
    time.wallMs -= 500;
    expect(time.clock.nowMs()).toBe(1_000_000);
    time.clock.applied(1_000_400);
    expect(time.clock.nowMs()).toBe(1_000_400);
    time.clock.lead(false);
    time.clock.heard(900_000);
    expect(time.clock.nowMs()).toBe(1_000_400);
  });

  it("continues from its current time when a leader steps down", () => {
    const time = machine();
    time.clock.lead(true);
    time.clock.nowMs();
    time.clock.lead(false);
    time.wallMs += 99_999;
    time.monotonicMs += 10;
    expect(time.clock.nowMs()).toBe(1_000_010);
  });

  it("runs 10% slower on a leader whose wall clock is behind the cluster's clock, until the wall clock has caught up", () => {
    const time = machine();
    time.clock.applied(1_001_000);
    time.clock.lead(true);
    const after = (passedMs: number): number => {
      time.wallMs += passedMs;
      time.monotonicMs += passedMs;
      return time.clock.nowMs();
    };
    expect([0, 1000, 9000, 1000].map(after)).toEqual([1_001_000, 1_001_900, 1_010_000, 1_011_000]);
  });

  it("switches from the local wall clock to the leader's time when that first arrives, even if it is earlier", () => {
    const time = machine();
    expect(time.clock.nowMs()).toBe(1_000_000);
    time.clock.heard(5000);
    expect(time.clock.nowMs()).toBe(5000);
  });

  it("goes back to the leader's time if that stays far behind, but not for single delayed messages, and never before the last applied entry", () => {
    const time = machine();
    time.clock.applied(1000);
    time.clock.heard(900_000);
    time.clock.nowMs();
    for (const lateMs of [AHEAD_MS_MAX + 1, AHEAD_MS_MAX, AHEAD_MS_MAX + 1]) {
      time.monotonicMs += AHEAD_MS_MAX;
      time.clock.heard(900_000 - lateMs);
      expect(time.clock.nowMs()).toBe(900_000);
    }
    time.monotonicMs += AHEAD_MS_MAX;
    time.clock.heard(5000);
    expect(time.clock.nowMs()).toBe(5000);
    time.clock.heard(500);
    time.monotonicMs += AHEAD_MS_MAX;
    time.clock.heard(500);
    expect(time.clock.nowMs()).toBe(1000);
  });

  it("ignores a leader's time that is NaN", () => {
    const time = machine();
    time.clock.heard(Number.NaN);
    expect(time.clock.nowMs()).toBe(1_000_000);
  });
});
