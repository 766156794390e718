/**
 * With `STALLS` set a test's own thread stands still now and then, where a busy machine does most harm: right after a look at the
 * clock, and right after a short timer was set, until that is due. A test that fails by it would fail by itself one day.
 */
import { afterEach, beforeEach } from "vitest";

const STALLS_A_TEST = 12;
/** Longer than any slice of work. */
const AFTER_LOOK_MS = 15;
const TIMER_MS = { min: 5, max: 400 };
/** Of the stack: this file's frames, then the callers. */
const CALLERS = { from: 3, to: 6 };
const OUR_CODE = /\/(?:packages\/\w+\/src|test)\//;

interface Stalls {
  left: number;
  occasions: number;
}

/** This file runs anew for each file of tests, also where they share a process. */
const shared = globalThis as { stalls?: Stalls };

function install(): Stalls {
  const stalls: Stalls = { left: 0, occasions: 0 };
  const cell = new Int32Array(new SharedArrayBuffer(4));
  /** The first occasions of a test most likely, so that short tests have some and long ones get on. */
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
    mayStall(AFTER_LOOK_MS);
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
  beforeEach(() => void Object.assign(stalls, { left: STALLS_A_TEST, occasions: 0 }));
  afterEach(() => void Object.assign(stalls, { left: 0 }));
}
