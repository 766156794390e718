/** Probes are answered while the disk is read, if that takes long (O01). */
import { pino } from "pino";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { withStartupProbes } from "../../../src/app/startup/wiring/node-http.ts";

/** After this the port is opened. */
const PROBES_AFTER_MS = 1_000;
let happened: string[];

beforeEach(() => {
  vi.useFakeTimers();
  happened = [];
});
afterEach(() => {
  vi.useRealTimers();
});

async function read(tookMs: number, openError?: Error): Promise<string> {
  const work = new Promise<string>((resolve) => setTimeout(resolve, tookMs, "read"));
  const answer = withStartupProbes(work, {
    open: () => {
      happened.push("open");
      if (openError !== undefined) return Promise.reject(openError);
      return Promise.resolve({
        close: () => {
          happened.push("closed");
          return Promise.resolve();
        },
      });
    },
    logger: pino({ level: "warn" }, { write: () => void happened.push("warned") }),
  });
  await vi.advanceTimersByTimeAsync(tookMs);
  return await answer;
}

it("O01 opens no port for a short start, and closes it before a long one goes on", async () => {
  expect(await read(PROBES_AFTER_MS - 1)).toBe("read");
  await vi.advanceTimersByTimeAsync(10 * PROBES_AFTER_MS);
  expect(happened).toEqual([]);
  expect(await read(PROBES_AFTER_MS + 1)).toBe("read");
  await vi.advanceTimersByTimeAsync(10 * PROBES_AFTER_MS);
  expect(happened).toEqual(["open", "closed"]);
});

it("O01 goes on without the port", async () => {
  expect(await read(PROBES_AFTER_MS + 1, new Error("taken"))).toBe("read");
  expect(happened).toEqual(["open", "warned"]);
});
