import { describe, expect, it, vi } from "vitest";
import { everyInterval, msToSharedWake } from "../../../src/platform/os/shared-wakes.ts";

describe("periodic work", () => {
  it("runs at multiples of its interval, regardless of when it was scheduled", () => {
    expect(msToSharedWake(250, 1000)).toBe(250);
    expect(msToSharedWake(250, 1100)).toBe(150);
    expect(msToSharedWake(500, 1100)).toBe(400);
  });

  it("does not run twice if a timer fires slightly early", () => {
    expect(msToSharedWake(250, 1249.5)).toBe(250.5);
    expect(msToSharedWake(250, 1251)).toBe(249);
  });

  it("stops when cancelled", async () => {
    let calls = 0;
    await new Promise<void>((resolve) => {
      const end = everyInterval(5, () => {
        calls++;
        if (calls < 3) return;
        end();
        resolve();
      });
    });
    await new Promise((resolve) => setTimeout(resolve, 30));
    expect(calls).toBe(3);
  });

  it("still runs if an earlier caller scheduled work under fake timers", async () => {
    vi.useFakeTimers();
    const endEarlier = everyInterval(7, () => {});
    vi.useRealTimers();
    await new Promise<void>((resolve) => {
      const end = everyInterval(7, () => {
        end();
        resolve();
      });
    });
    endEarlier();
  });

  it("keeps running when other work on the same interval is cancelled", async () => {
    const calls: string[] = [];
    await new Promise<void>((resolve) => {
      const endFirst = everyInterval(6, () => {
        calls.push("first");
        endFirst();
      });
      const endSecond = everyInterval(6, () => {
        calls.push("second");
        if (calls.length < 3) return;
        endSecond();
        resolve();
      });
    });
    expect(calls).toEqual(["first", "second", "second"]);
  });
});
