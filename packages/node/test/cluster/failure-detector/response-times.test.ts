/** When an answer is late: by what is usual for the member, not by a fixed time. */
import { describe, expect, it } from "vitest";
import {
  PHI_MAX,
  RESPONSE_MS_MAX,
  RESPONSES_KEPT,
} from "../../../src/cluster/failure-detector/limits.ts";
import { ResponseTimes } from "../../../src/cluster/failure-detector/watched-member.ts";

function after(...responsesMs: readonly number[]): ResponseTimes {
  const times = new ResponseTimes();
  for (const responseMs of responsesMs) times.add(responseMs);
  return times;
}

/** When phi says so. */
function lateAfterMs(times: ResponseTimes): number {
  for (let elapsedMs = 0; ; elapsedMs++) if (times.phi(elapsedMs) >= PHI_MAX) return elapsedMs;
}

const quick = Array.from({ length: RESPONSES_KEPT }, () => 1);

describe("an answer", () => {
  it("is late soon where answers are quick and even, and not at once", () => {
    expect(lateAfterMs(after(...quick))).toBeGreaterThan(50);
    expect(lateAfterMs(after(...quick))).toBeLessThan(100);
  });

  it("has more time where answers come unevenly", () => {
    const uneven = after(...quick.map((_, at) => (at % 2 === 0 ? 1 : 81)));
    expect(lateAfterMs(uneven)).toBeGreaterThan(200);
  });

  it("has more time as long as few have come", () => {
    expect(lateAfterMs(after(1))).toBeGreaterThan(2 * lateAfterMs(after(...quick)));
  });

  it("is measured by the last ones alone", () => {
    const slowOnce = after(...quick.map(() => 200), ...quick);
    expect(lateAfterMs(slowOnce)).toBe(lateAfterMs(after(...quick)));
  });

  it("that came after an outage says nothing of the next", () => {
    expect(lateAfterMs(after(...quick, RESPONSE_MS_MAX + 1))).toBe(lateAfterMs(after(...quick)));
  });
});
