import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { MemberView } from "../../../src/cluster/replica/replica-view.ts";
import {
  checkStandby,
  STANDBY_WAIT_MS,
  type StandbyReply,
} from "../../../src/cluster/standby/standby-check.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts a check on a voter in the region east. Each reply belongs to one learner, and the test may change it. */
function start(replies: StandbyReply[], region?: string) {
  const voter = { name: "voter", learner: false, location: { region: "east", zone: "" } };
  const location = region === undefined ? undefined : { region, zone: "" };
  const learners = replies.map((_reply, at) => ({ name: String(at), learner: true, location }));
  const [done, warn, ignore] = [vi.fn<() => void>(), vi.fn<() => void>(), (): void => undefined];
  const stopping = new AbortController();
  const waits = checkStandby(
    {
      members: () => [voter, ...learners] as MemberView[],
      ask: ({ name }) => Promise.resolve(replies[Number(name)]),
      logger: { debug: ignore, info: ignore, error: ignore, warn },
      signal: stopping.signal,
    },
    done,
  );
  return { waits, done, warn, stopping };
}

it("a cluster without a standby does not wait", () => {
  expect([start([]).waits, start(["silent"], "east").waits]).toEqual([false, false]);
});

it.each(["west", undefined])(
  "a node serves once a majority of the learners in the region %s has replied",
  async (region) => {
    const replies: StandbyReply[] = ["stays", "silent", "silent"];
    const { done, warn } = start(replies, region);
    await vi.advanceTimersByTimeAsync(1000);
    expect(done).not.toHaveBeenCalled();
    replies[2] = "stays";
    await vi.advanceTimersByTimeAsync(1000);
    expect(done).toHaveBeenCalledOnce();
    await vi.advanceTimersByTimeAsync(STANDBY_WAIT_MS);
    expect(done).toHaveBeenCalledOnce();
    expect(warn).not.toHaveBeenCalled();
  },
);

it("a node serves with a warning when its standby has been silent for STANDBY_WAIT_MS", async () => {
  const { done, warn } = start(["silent"]);
  await vi.advanceTimersByTimeAsync(STANDBY_WAIT_MS - 1);
  expect(done).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(done).toHaveBeenCalledOnce();
  expect(warn).toHaveBeenCalledWith({ silent: ["0"] }, expect.stringContaining("does not reply"));
});

it("a node waits for as long as a standby node takes part in a promotion", async () => {
  const replies: StandbyReply[] = ["leaving", "stays", "stays"];
  const { done, warn } = start(replies);
  await vi.advanceTimersByTimeAsync(10 * STANDBY_WAIT_MS);
  expect(done).not.toHaveBeenCalled();
  expect(warn).toHaveBeenCalledOnce();
  replies[0] = "stays";
  await vi.advanceTimersByTimeAsync(1000);
  expect(done).toHaveBeenCalledOnce();
});

it("a node that is stopping does not begin to serve", async () => {
  const { done, stopping } = start(["silent"]);
  stopping.abort();
  await vi.advanceTimersByTimeAsync(2 * STANDBY_WAIT_MS);
  expect(done).not.toHaveBeenCalled();
});
