import { beforeEach, describe, expect, it } from "vitest";
import { AccessClock, STALENESS_MAX } from "../../src/keyspace/entries/access-clock.ts";

const NOW_MS = 1_800_000_000_000;
const MINUTE_MS = 60_000;

let counting: { logFactor: number; decayMinutes: number };
let access: AccessClock;

beforeEach(() => {
  counting = { logFactor: 10, decayMinutes: 1 };
  access = new AccessClock(counting);
});

describe("a key's last access time (LRU)", () => {
  it("has a resolution of one second, and counts as maximally stale if it is unknown, as it is after a restore from a snapshot", () => {
    const clock = access.use(access.begin(NOW_MS), NOW_MS + 5000);
    expect(access.idleSeconds(clock, NOW_MS + 12_000)).toBe(7);
    expect(access.staleness(clock, NOW_MS + 12_000)).toBe(7);
    // Reads use the leader's clock, which may go back when the leader changes. A last access in the future must then count as no
    // idle time.
    expect(access.staleness(clock, NOW_MS)).toBe(0);
    expect([access.idleSeconds(0, NOW_MS), access.staleness(0, NOW_MS)]).toEqual([
      0,
      STALENESS_MAX,
    ]);
  });
});

it("an imported idle time or access frequency is converted to the current clock and eviction policy", () => {
  const use = { idleSeconds: 1000, frequency: 100 };
  expect(access.idleSeconds(access.brought(use, NOW_MS), NOW_MS)).toBe(1000);
  const ages = { idleSeconds: 2 ** 53, frequency: null };
  expect(access.staleness(access.brought(ages, NOW_MS), NOW_MS)).toBe(NOW_MS / 1000 - 1);
  access.countsUses = true;
  expect(access.frequency(access.brought(use, NOW_MS), NOW_MS)).toBe(100);
  expect(access.frequency(access.brought(ages, NOW_MS), NOW_MS)).toBe(5);
});

describe("a key's access frequency (LFU)", () => {
  beforeEach(() => {
    access.countsUses = true;
  });

  function after(uses: number): number {
    let clock = access.begin(NOW_MS);
    for (let use = 0; use < uses; use++) clock = access.use(clock, NOW_MS);
    return access.frequency(clock, NOW_MS);
  }

  // The expected values are from redis.conf's table for lfu-log-factor. They are ranges because the counter is probabilistic.
  it.each([
    { logFactor: 0, uses: 100, from: 105, to: 105 },
    { logFactor: 1, uses: 1000, from: 40, to: 60 },
    { logFactor: 10, uses: 100, from: 7, to: 13 },
    { logFactor: 10, uses: 1000, from: 14, to: 24 },
    { logFactor: 10, uses: 100_000, from: 125, to: 160 },
    { logFactor: 10, uses: 1_000_000, from: 255, to: 255 },
  ])(
    "is in the expected range after $uses accesses with an lfu-log-factor of $logFactor",
    ({ logFactor, uses, from, to }) => {
      counting.logFactor = logFactor;
      const frequency = after(uses);
      expect(frequency).toBeGreaterThanOrEqual(from);
      expect(frequency).toBeLessThanOrEqual(to);
    },
  );

  it("starts at 5 and decays according to lfu-decay-time", () => {
    const clock = access.begin(NOW_MS);
    const then = (minutes: number): number => access.frequency(clock, NOW_MS + minutes * MINUTE_MS);
    expect([0, 3, 9].map(then)).toEqual([5, 2, 0]);
    counting.decayMinutes = 3;
    expect([0, 3, 9].map(then)).toEqual([5, 4, 2]);
    counting.decayMinutes = 0;
    expect(then(100_000)).toBe(5);
  });
});

it("after a switch between LRU and LFU, keys count as unused until their next access", () => {
  const timed = access.begin(NOW_MS);
  access.countsUses = true;
  expect(access.frequency(timed, NOW_MS)).toBe(0);
  const counted = access.begin(NOW_MS);
  access.countsUses = false;
  expect(access.staleness(counted, NOW_MS)).toBe(STALENESS_MAX);
  expect(access.staleness(access.use(counted, NOW_MS), NOW_MS)).toBe(0);
});
