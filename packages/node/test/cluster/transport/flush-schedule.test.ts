import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  FlushSchedule,
  STANDBY_BYTES_MAX,
  STANDBY_DELAY_MS,
} from "../../../src/cluster/transport/link/flush-schedule.ts";
import { systemPeerClock } from "../../../src/cluster/transport/ports.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("data for a standby is buffered until STANDBY_DELAY_MS or STANDBY_BYTES_MAX is reached, while data for other peers is flushed at once", () => {
  const schedule = new FlushSchedule(systemPeerClock);
  const links = [1, 1, STANDBY_BYTES_MAX].map((queuedBytes) => ({
    queuedBytes,
    flush: vi.fn<() => void>(),
  }));
  const counts = () => links.map(({ flush }) => flush.mock.calls.length);
  schedule.add(links[0]);
  for (const link of [links[1], links[1], links[2]]) schedule.addLater(link);
  schedule.flush();
  vi.advanceTimersByTime(STANDBY_DELAY_MS - 1);
  expect(counts()).toEqual([1, 0, 1]);
  vi.advanceTimersByTime(1);
  expect(counts()).toEqual([1, 1, 1]);
});
