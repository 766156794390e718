import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  waitForReturnedElements,
  GIVE_BACK_TIMEOUT_MS,
} from "../../../src/app/startup/shutdown/draining.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function owing(refusal: string | null = null) {
  return { mayOweElements: true, service: { writeRefusal: () => refusal } };
}

it("a node that stops waits until it owes nothing", async () => {
  const replica = owing();
  const areBack = waitForReturnedElements(replica);
  await vi.advanceTimersByTimeAsync(GIVE_BACK_TIMEOUT_MS - 100);
  replica.mayOweElements = false;
  await vi.advanceTimersByTimeAsync(10);
  expect(await areBack).toBe(true);
});

it("gives up in the end (limit: GIVE_BACK_TIMEOUT_MS)", async () => {
  const areBack = waitForReturnedElements(owing());
  await vi.advanceTimersByTimeAsync(GIVE_BACK_TIMEOUT_MS + 10);
  expect(await areBack).toBe(false);
});

it("does not wait when it can not write", async () => {
  expect(await waitForReturnedElements(owing("CLUSTERDOWN no leader"))).toBe(false);
});
