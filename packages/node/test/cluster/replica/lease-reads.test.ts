/** Tests when a leader may trust its read lease, given late timer ticks and unreliable clocks (R29). */
import { leaseLengthTicks } from "@ferrite/raft";
import { describe, expect, it } from "vitest";
import { LeaseReads } from "../../../src/cluster/replica/reads/lease-reads.ts";
import { DEFAULT_REPLICA_LIMITS, promiseTicks } from "../../../src/cluster/replica/options.ts";

const TICK_MS = 10;
const LENGTH = leaseLengthTicks(promiseTicks(DEFAULT_REPLICA_LIMITS));

interface Bench {
  readonly reads: LeaseReads;
  readonly core: { left: number; role: "leader" | "follower"; commit: number; wanted: number };
  readonly clock: { wallMs: number; monotonicMs: number };
  readonly jumps: number[];
  applied: number;
  /** Simulates a process pause of this length just before the next read of the wall clock. */
  pausesMs: number;
  /** Runs `count` timer ticks, and advances both clocks by TICK_MS before each one. */
  tick(count?: number): void;
  pass(ms: number): void;
}

function bench(limits: { leaseReads?: boolean; electionTimeoutMs?: number } = {}): Bench {
  const clock = { wallMs: 1_700_000_000_000, monotonicMs: 5 };
  const core = { left: LENGTH, role: "leader" as "leader" | "follower", commit: 9, wanted: 0 };
  const jumps: number[] = [];
  const self: Bench = {
    core,
    clock,
    jumps,
    applied: 9,
    pausesMs: 0,
    reads: new LeaseReads(
      {
        core: {
          leaseTicksLeft: () => core.left,
          wantLease: () => void core.wanted++,
          role: () => core.role,
          commitIndex: () => core.commit,
        },
        clock: {
          nowMs: () => {
            self.pass(self.pausesMs);
            self.pausesMs = 0;
            return clock.wallMs;
          },
          monotonicMs: () => clock.monotonicMs,
        },
        appliedIndex: () => self.applied,
        isEnabled: () => limits.leaseReads ?? true,
        events: { clockJumped: (ms) => void jumps.push(ms) },
      },
      { ...DEFAULT_REPLICA_LIMITS, tickMs: TICK_MS, leaseReads: true, ...limits },
    ),
    tick(count = 1) {
      for (let i = 0; i < count; i++) {
        self.pass(TICK_MS);
        self.reads.ticks();
      }
    },
    pass(ms) {
      clock.wallMs += ms;
      clock.monotonicMs += ms;
    },
  };
  self.tick(60);
  return self;
}

describe("lease reads", () => {
  it("are served only by a leader that holds a lease and has applied all committed entries", () => {
    const test = bench();
    expect(test.reads.holds()).toBe(true);
    test.applied = 8;
    expect(test.reads.holds()).toBe(false);
  });

  it("make the leader request a lease if it has none", () => {
    const test = bench();
    test.core.left = 0;
    expect(test.reads.holds()).toBe(false);
    expect(test.core.wanted).toBe(1);
  });

  it("are not served by a follower, with lease-reads off, or if the election timeout is too short for a lease", () => {
    const test = bench();
    test.core.role = "follower";
    expect(test.reads.holds()).toBe(false);
    expect(bench({ leaseReads: false }).reads.holds()).toBe(false);
    expect(bench({ electionTimeoutMs: 30 }).reads.holds()).toBe(false);
  });

  it("are not served after a process pause, even if the tick count says that the lease is still valid", () => {
    const test = bench();
    test.pass(LENGTH * TICK_MS - 1);
    expect(test.reads.holds()).toBe(true);
    test.pass(1);
    expect(test.reads.holds()).toBe(false);
  });

  it("count the lease's duration from the tick at which the lease was requested", () => {
    const test = bench();
    test.core.left = LENGTH - 20;
    test.pass(LENGTH * TICK_MS - 20 * TICK_MS - 1);
    expect(test.reads.holds()).toBe(true);
    test.pass(1);
    expect(test.reads.holds()).toBe(false);
  });

  it("use the recorded time of each tick, so that late ticks do not extend the lease", () => {
    const test = bench();
    test.pass(300);
    test.tick(10);
    test.core.left = LENGTH - 11;
    // Counted in ticks, the lease is still valid, because only 11 of its 22 ticks have passed. By the clock it has expired, because
    // 410 ms have passed and it lasts 220 ms.
    expect(test.reads.holds()).toBe(false);
  });

  it.each([31, -31])(
    "are not served after the wall clock has jumped by %i ms, because a jump may mean that the system was suspended",
    (ms) => {
      const test = bench();
      test.clock.wallMs += ms;
      expect(test.reads.holds()).toBe(false);
      test.tick();
      expect(test.jumps).toHaveLength(1);
      expect(test.jumps[0]).toBeCloseTo(ms);
      // A lease that was requested after the jump is valid.
      test.core.left = LENGTH;
      expect(test.reads.holds()).toBe(true);
    },
  );

  it("tolerate a small step of the wall clock", () => {
    const test = bench();
    test.clock.wallMs += 29;
    expect(test.reads.holds()).toBe(true);
    test.tick();
    expect(test.jumps).toEqual([]);
  });

  it("do not mistake a process pause between reading the wall clock and the monotonic clock for a clock jump", () => {
    const test = bench();
    test.pausesMs = 2000;
    test.tick(3);
    expect(test.jumps).toEqual([]);
  });

  it("report a clock jump even if the election timeout is too short for leases", () => {
    const test = bench({ electionTimeoutMs: 20 });
    test.clock.wallMs += 2000;
    test.tick(3);
    expect(test.jumps).toEqual([2000]);
  });

  it("are not served from a lease that predates this process's first tick", () => {
    const test = bench();
    const young = new LeaseReads(
      {
        core: {
          leaseTicksLeft: () => LENGTH - 5,
          wantLease: () => undefined,
          role: () => "leader",
          commitIndex: () => 0,
        },
        clock: { nowMs: () => 0, monotonicMs: () => 0 },
        appliedIndex: () => 0,
        isEnabled: () => true,
        events: {},
      },
      { ...DEFAULT_REPLICA_LIMITS, leaseReads: true },
    );
    young.ticks();
    expect(young.holds()).toBe(false);
    expect(test.reads.holds()).toBe(true);
  });
});

describe("bounded-staleness reads", () => {
  it("are served only if the node holds a lease or was confirmed to be up to date within the staleness bound", () => {
    const test = bench();
    test.core.left = 0;
    const now = test.clock.monotonicMs;
    expect(test.reads.isWithinBound(now)).toBe(true);
    expect(test.reads.isWithinBound(now - 1)).toBe(false);
    expect(test.reads.isWithinBound(-Infinity)).toBe(false);
    test.core.left = LENGTH;
    expect(test.reads.isWithinBound(-Infinity)).toBe(true);
  });
});
