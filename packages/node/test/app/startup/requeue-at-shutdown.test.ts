import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  waitForReturnedElements,
  GIVE_BACK_TIMEOUT_MS,
} from "../../../src/app/startup/shutdown/draining.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function replicaWithPoppedElements(refusal: string | null = null) {
  return { mayOweElements: true, service: { writeRefusal: () => refusal } };
}

it("a stopping node waits until the elements popped for disconnected clients are pushed back", async () => {
  const replica = replicaWithPoppedElements();
  const areBack = waitForReturnedElements(replica);
  await vi.advanceTimersByTimeAsync(GIVE_BACK_TIMEOUT_MS - 100);
  replica.mayOweElements = false;
  await vi.advanceTimersByTimeAsync(10);
  expect(await areBack).toBe(true);
});

it("a stopping node stops waiting for popped elements to be pushed back after GIVE_BACK_TIMEOUT_MS", async () => {
  const areBack = waitForReturnedElements(replicaWithPoppedElements());
  await vi.advanceTimersByTimeAsync(GIVE_BACK_TIMEOUT_MS + 10);
  expect(await areBack).toBe(false);
});

it("a stopping node that cannot write does not wait for popped elements to be pushed back", async () => {
  expect(await waitForReturnedElements(replicaWithPoppedElements("CLUSTERDOWN no leader"))).toBe(
    false,
  );
});
