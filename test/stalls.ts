/**
 * With `STALLS` set, a test's thread is paused at random, at the points where a busy machine does most harm: right after reading the
 * clock, and right after setting a short timer, until that is due. A test that fails under these stalls is flaky.
 */
import { afterEach, beforeEach } from "vitest";

const STALLS_PER_TEST = 12;
/** Longer than any time slice. */
const AFTER_CLOCK_READ_MS = 15;
const TIMER_MS = { min: 5, max: 400 };
/** The stack lines to check. They follow this file's own frames. */
const CALLERS = { from: 3, to: 6 };
const OUR_CODE = /\/(?:packages\/\w+\/src|test)\//;

interface Stalls {
  left: number;
  occasions: number;
}

/** This module is evaluated again for each test file, even if the files share a process. */
const shared = globalThis as { stalls?: Stalls };

function install(): Stalls {
  const stalls: Stalls = { left: 0, occasions: 0 };
  const cell = new Int32Array(new SharedArrayBuffer(4));
  /** Stalls are most likely early in a test, so that short tests get some and long ones still finish. */
  const mayStall = (durationMs: number): void => {
    if (stalls.left === 0 || Math.random() * (2 + stalls.occasions++ / 3) >= 1) return;
    const callers = new Error().stack!.split("\n").slice(CALLERS.from, CALLERS.to);
    if (!callers.some((line) => OUR_CODE.test(line))) return;
    stalls.left--;
    Atomics.wait(cell, 0, 0, durationMs);
  };
  const now = performance.now.bind(performance);
  performance.now = () => {
    const nowMs = now();
    mayStall(AFTER_CLOCK_READ_MS);
    return nowMs;
  };
  globalThis.setTimeout = new Proxy(setTimeout, {
    apply(set, self, words: Parameters<typeof setTimeout>) {
      const timer: unknown = Reflect.apply(set, self, words);
      const [, delayMs = 0] = words;
      if (delayMs >= TIMER_MS.min && delayMs <= TIMER_MS.max) mayStall(delayMs + 1);
      return timer;
    },
  });
  return stalls;
}

if (process.env["STALLS"] !== undefined) {
  const stalls = (shared.stalls ??= install());
  beforeEach(() => void Object.assign(stalls, { left: STALLS_PER_TEST, occasions: 0 }));
  afterEach(() => void Object.assign(stalls, { left: 0 }));
}
