/** A node responds to health probes while it is still reading its data from disk during a slow start (O01). */
import { pino } from "pino";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { withStartupProbes } from "../../../src/app/startup/wiring/node-http.ts";

/** A starting node opens the health probe port after this delay. */
const PROBES_AFTER_MS = 1_000;
let events: string[];

beforeEach(() => {
  vi.useFakeTimers();
  events = [];
});
afterEach(() => {
  vi.useRealTimers();
});

async function read(tookMs: number, openError?: Error): Promise<string> {
  const work = new Promise<string>((resolve) => setTimeout(resolve, tookMs, "read"));
  const answer = withStartupProbes(work, {
    open: () => {
      events.push("open");
      if (openError !== undefined) return Promise.reject(openError);
      return Promise.resolve({
        close: () => {
          events.push("closed");
          return Promise.resolve();
        },
      });
    },
    logger: pino({ level: "warn" }, { write: () => void events.push("warned") }),
  });
  await vi.advanceTimersByTimeAsync(tookMs);
  return await answer;
}

it("O01 a node opens the health probe port early only if reading its data is slow, and closes that port again once the data is read", async () => {
  expect(await read(PROBES_AFTER_MS - 1)).toBe("read");
  await vi.advanceTimersByTimeAsync(10 * PROBES_AFTER_MS);
  expect(events).toEqual([]);
  expect(await read(PROBES_AFTER_MS + 1)).toBe("read");
  await vi.advanceTimersByTimeAsync(10 * PROBES_AFTER_MS);
  expect(events).toEqual(["open", "closed"]);
});

it("O01 a node logs a warning and continues its start if the health probe port cannot be opened", async () => {
  expect(await read(PROBES_AFTER_MS + 1, new Error("taken"))).toBe("read");
  expect(events).toEqual(["open", "warned"]);
});
