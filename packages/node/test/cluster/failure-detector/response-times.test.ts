/** The failure detector judges a response as late by comparing it with the member's usual response times, not with a fixed timeout. */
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

/** The elapsed time at which phi, the suspicion level of the accrual failure detector, reaches PHI_MAX. */
function lateAfterMs(times: ResponseTimes): number {
  for (let elapsedMs = 0; ; elapsedMs++) if (times.phi(elapsedMs) >= PHI_MAX) return elapsedMs;
}

const quick = Array.from({ length: RESPONSES_KEPT }, () => 1);

describe("the failure detector's adaptive response timeout", () => {
  it("is between 50 and 100 ms if responses are fast and steady", () => {
    expect(lateAfterMs(after(...quick))).toBeGreaterThan(50);
    expect(lateAfterMs(after(...quick))).toBeLessThan(100);
  });

  it("is longer if response times vary", () => {
    const uneven = after(...quick.map((_, at) => (at % 2 === 0 ? 1 : 81)));
    expect(lateAfterMs(uneven)).toBeGreaterThan(200);
  });

  it("is longer while there are few samples", () => {
    expect(lateAfterMs(after(1))).toBeGreaterThan(2 * lateAfterMs(after(...quick)));
  });

  it("depends only on the most recent samples", () => {
    const slowOnce = after(...quick.map(() => 200), ...quick);
    expect(lateAfterMs(slowOnce)).toBe(lateAfterMs(after(...quick)));
  });

  it("ignores a response that was delayed by an outage", () => {
    expect(lateAfterMs(after(...quick, RESPONSE_MS_MAX + 1))).toBe(lateAfterMs(after(...quick)));
  });
});
