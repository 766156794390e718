/** How a replica hears that time passes: never of more than has passed, and before anything else. */
import { describe, expect, it } from "vitest";
import { Ticker } from "../../../src/cluster/replica/ticker.ts";

const TICK_MS = 10;

interface Bench {
  readonly ticker: Ticker;
  /** What the replica was told, in order: ticks, and what came between them. */
  readonly reported: (number | string)[];
  /** How late the timer was, each time. */
  readonly lateMs: number[];
  readonly missed: number[];
  /** The first tick from now at which something is due. */
  dueTicks: number;
  /** The process stands still so long while it is told how late the timer is, the next time. */
  freezesInRingMs: number;
  /** Lets time pass; a timer that is due then rings, and a round follows every tick. */
  pass(ms: number): void;
  /** The process stands still, and its timers with it. */
  freeze(ms: number): void;
  observe(): void;
  timers(): number;
  /** How often all parts of the replica were told, and not the core alone. */
  rounds(): number;
}

function bench(dueTicks = Infinity): Bench {
  let nowMs = 3;
  let timer: { readonly atMs: number; readonly run: () => void } | null = null;
  let rings = 0;
  let ticks = 0;
  const lateMs: number[] = [];
  const ticker = new Ticker({
    fired: (ms) => {
      lateMs.push(ms);
      nowMs += self.freezesInRingMs;
      self.freezesInRingMs = 0;
    },
    tickMs: TICK_MS,
    runningMs: () => nowMs,
    after: (delayMs, run) => {
      const own = { atMs: nowMs + delayMs, run };
      timer = own;
      return () => {
        if (timer === own) timer = null;
      };
    },
  });
  let isRoundDue = false;
  const round = (): void => {
    if (isRoundDue) ticker.run(() => (isRoundDue = false));
  };
  const nextMs = (): number => timer?.atMs ?? Infinity;
  const ring = (): void => {
    const due = timer;
    if (due === null) return;
    timer = null;
    rings++;
    due.run();
    round();
  };
  const reported: (number | string)[] = [];
  const self: Bench = {
    ticker,
    reported,
    lateMs,
    missed: [],
    dueTicks,
    freezesInRingMs: 0,
    pass(ms) {
      const endMs = nowMs + ms;
      while (nextMs() <= endMs) {
        nowMs = Math.max(nowMs, nextMs());
        ring();
      }
      nowMs = Math.max(nowMs, endMs);
    },
    freeze(ms) {
      nowMs += ms;
    },
    observe() {
      ticker
        .events({
          onPayload: () => {
            reported.push("heard");
            isRoundDue = true;
          },
          onConnected: () => undefined,
          onDisconnected: () => undefined,
        })
        .onPayload("b", { kind: "settleAnswer", requestId: 1 }, 0);
      round();
    },
    timers: () => rings,
    rounds: () => ticks,
  };
  ticker.start({
    tick: (count) => {
      ticks++;
      reported.push(count);
      isRoundDue = true;
    },
    missed: (count) => void self.missed.push(count),
    idled: (count) => void reported.push(count),
    ticksUntilDue: () => self.dueTicks,
  });
  round();
  return self;
}

describe("the ticks of a replica", () => {
  it("come one by one while something is due with the next", () => {
    const test = bench(1);
    test.pass(50);
    expect(test.reported).toEqual([1, 1, 1, 1, 1, 1]);
  });

  it("tell how late they are, also when a message is heard first", () => {
    const test = bench(5);
    test.pass(70);
    test.freeze(400);
    test.observe();
    test.pass(0);
    expect(test.lateMs).toEqual([0, 370]);
  });

  it.each([false, true])("are missed in a long turn; a message comes first: %s", (hears) => {
    const test = bench(5);
    test.pass(50);
    expect(test.missed).toEqual([]);
    test.freeze(400);
    if (hears) test.observe();
    test.pass(0);
    expect(test.missed).toEqual([hears ? 36 : 35]);
  });

  it("tell of a pause that begins while the timer rings", () => {
    const test = bench(5);
    test.freezesInRingMs = 2000;
    test.pass(50);
    test.pass(50);
    expect(test.lateMs.slice(0, 2)).toEqual([0, 1950]);
  });

  it("come together when something is due, and at the latest after 250 ms", () => {
    const test = bench(5);
    test.pass(100);
    expect(test.reported).toEqual([1, 5, 5]);
    test.dueTicks = Infinity;
    test.pass(550);
    expect(test.reported).toEqual([1, 5, 5, 5, 25, 25]);
    expect(test.timers()).toBe(5);
  });

  it("are told before what wakes the replica, and only those that have passed", () => {
    const test = bench();
    test.pass(47);
    test.observe();
    test.observe();
    test.pass(253);
    expect(test.reported).toEqual([1, 4, "heard", "heard", 21]);
  });

  it("are told to all parts every 250 ms, however often others wake the replica", () => {
    const test = bench();
    for (let count = 0; count < 100; count++) {
      test.pass(20);
      test.observe();
    }
    expect(test.rounds()).toBe(1 + 8);
    expect(test.timers()).toBe(8);
  });

  it("come sooner when what has come is due sooner", () => {
    const test = bench();
    test.pass(32);
    test.dueTicks = 1;
    test.observe();
    test.pass(18);
    expect(test.reported).toEqual([1, 3, "heard", 1, 1]);
  });

  it("leave the last of a rest to the timer: after a pause of the process others are heard first", () => {
    const test = bench(5);
    test.freeze(60_000);
    test.observe();
    expect(test.reported).toEqual([1, 4, "heard"]);
    test.pass(TICK_MS);
    expect(test.reported).toEqual([1, 4, "heard", 1]);
  });

  it("end when it is stopped", () => {
    const test = bench(1);
    test.ticker.stop();
    test.pass(100);
    test.observe();
    expect(test.reported).toEqual([1, "heard"]);
  });
});
