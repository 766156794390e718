/**
 * The ticker delivers elapsed timer ticks to a replica before any other event, and never delivers more ticks than the elapsed time
 * allows.
 */
import { describe, expect, it } from "vitest";
import { Ticker } from "../../../src/cluster/replica/rounds/ticker.ts";

const TICK_MS = 10;

interface Bench {
  readonly ticker: Ticker;
  /** Everything that the replica received, in order: a number for each delivery of that many ticks, and "heard" for each message. */
  readonly reported: (number | string)[];
  /** How late the timer was each time. */
  readonly lateMs: number[];
  readonly missed: number[];
  /** The number of ticks until work is due. */
  dueTicks: number;
  /** Simulates a process pause of this length inside the next `fired` callback. */
  freezesInRingMs: number;
  /** Advances time and fires the timers that are due. Each delivery of ticks is followed by a simulated pass of the replica's loop. */
  pass(ms: number): void;
  /** Pauses the process, including its timers. */
  freeze(ms: number): void;
  observe(): void;
  timers(): number;
  /** Returns how often the ticker has called `tick`, which advances the whole replica. Calls of `idled` do not count. */
  rounds(): number;
}

function bench(dueTicks = Infinity): Bench {
  let nowMs = 3;
  let timer: { readonly atMs: number; readonly run: () => void } | null = null;
  let firings = 0;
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
  const fire = (): void => {
    const due = timer;
    if (due === null) return;
    timer = null;
    firings++;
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
        fire();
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
    timers: () => firings,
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

describe("the timer ticks of a replica", () => {
  it("arrive one by one while work is due at every tick", () => {
    const test = bench(1);
    test.pass(50);
    expect(test.reported).toEqual([1, 1, 1, 1, 1, 1]);
  });

  it("come with a report of how late the timer fired after a process pause, even if a message arrives first", () => {
    const test = bench(5);
    test.pass(70);
    test.freeze(400);
    test.observe();
    test.pass(0);
    expect(test.lateMs).toEqual([0, 370]);
  });

  it.each([false, true])(
    "are reported as missed after the event loop was blocked (a message arrives first: %s)",
    (hears) => {
      const test = bench(5);
      test.pass(50);
      expect(test.missed).toEqual([]);
      test.freeze(400);
      if (hears) test.observe();
      test.pass(0);
      expect(test.missed).toEqual([hears ? 36 : 35]);
    },
  );

  it("come with a report of the delay even if the process pause begins inside the timer callback", () => {
    const test = bench(5);
    test.freezesInRingMs = 2000;
    test.pass(50);
    test.pass(50);
    expect(test.lateMs.slice(0, 2)).toEqual([0, 1950]);
  });

  it("are batched until work is due, for at most 250 ms", () => {
    const test = bench(5);
    test.pass(100);
    expect(test.reported).toEqual([1, 5, 5]);
    test.dueTicks = Infinity;
    test.pass(550);
    expect(test.reported).toEqual([1, 5, 5, 5, 25, 25]);
    expect(test.timers()).toBe(5);
  });

  it("are delivered before a message that wakes an idle replica, if they elapsed before that message", () => {
    const test = bench();
    test.pass(47);
    test.observe();
    test.observe();
    test.pass(253);
    expect(test.reported).toEqual([1, 4, "heard", "heard", 21]);
  });

  it("advance the whole replica every 250 ms, however often messages wake it in between", () => {
    const test = bench();
    for (let count = 0; count < 100; count++) {
      test.pass(20);
      test.observe();
    }
    expect(test.rounds()).toBe(1 + 8);
    expect(test.timers()).toBe(8);
  });

  it("arrive sooner if an event makes work due sooner", () => {
    const test = bench();
    test.pass(32);
    test.dueTicks = 1;
    test.observe();
    test.pass(18);
    expect(test.reported).toEqual([1, 3, "heard", 1, 1]);
  });

  it("are delivered only up to the tick before work is due when a message arrives after a process pause, so that the message is handled first", () => {
    const test = bench(5);
    test.freeze(60_000);
    test.observe();
    expect(test.reported).toEqual([1, 4, "heard"]);
    test.pass(TICK_MS);
    expect(test.reported).toEqual([1, 4, "heard", 1]);
  });

  it("end when the ticker is stopped", () => {
    const test = bench(1);
    test.ticker.stop();
    test.pass(100);
    test.observe();
    expect(test.reported).toEqual([1, "heard"]);
  });
});
