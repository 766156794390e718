/** The shares of time, with a simulated clock. */
import { expect, it } from "vitest";
import { COMPETITION_MS, UserAccounts } from "../../../src/server/monitoring/user-accounts.ts";
import { usersWith } from "../../diagnostics/doctor/support/checked.ts";

interface Load {
  readonly rules?: string;
  readonly requestMs: number;
  /** The time from a reply to the next request. */
  readonly pauseMs?: number;
  readonly untilMs?: number;
  /** If set, each request is a write of this size. */
  readonly writeBytes?: number;
}

/** Serves one connection of each user for 100 s. Returns each user's part of that time, and how long it was held back. */
function serve(loads: readonly Load[]): { part: number; waitedMs: number }[] {
  const endMs = 100_000;
  let nowMs = 0;
  let timers: { atMs: number; run: () => void }[] = [];
  const users = usersWith(
    Object.fromEntries(loads.map(({ rules = "on" }, at) => [`user${at}`, rules])),
  );
  const accounts = new UserAccounts({
    users: () => users,
    after: (delayMs, run) => timers.push({ atMs: nowMs + delayMs, run }),
    monotonicMs: () => nowMs,
    processorMs: () => nowMs,
    sharesTime: true,
  });
  const clients = loads.map((load, at) => {
    return { ...load, account: accounts.of(users.get(`user${at}`)!.id)!, nextMs: 0 };
  });
  while (nowMs < endMs) {
    for (const client of clients) {
      if (client.nextMs > nowMs || nowMs >= (client.untilMs ?? endMs)) continue;
      const { account } = client;
      accounts.run(account, nowMs);
      if (account.isLimited && accounts.holds(account, false)) {
        client.nextMs = Infinity;
        accounts.wait(account, () => (client.nextMs = nowMs));
      } else {
        if (account.isLimited && client.writeBytes) accounts.submits(account, client.writeBytes);
        nowMs += client.requestMs;
        client.nextMs = nowMs + (client.pauseMs ?? 0);
      }
      accounts.run(null, nowMs);
    }
    if (clients.every(({ nextMs, untilMs = endMs }) => nextMs > nowMs || nowMs >= untilMs)) nowMs++;
    const due = timers.filter(({ atMs }) => atMs <= nowMs);
    timers = timers.filter(({ atMs }) => atMs > nowMs);
    for (const { run } of due) run();
    if (nowMs % 100 === 0) accounts.runMaintenance();
  }
  return clients.map(({ account: { totals } }) => {
    return { part: totals.workMs / nowMs, waitedMs: totals.waitedMs };
  });
}

it.each([1, 40, 3000])("a user that is alone never waits, with requests of %d ms", (requestMs) => {
  expect(serve([{ requestMs }])).toEqual([{ part: expect.closeTo(1, 3), waitedMs: 0 }]);
});

it.each([[[1, 20]], [[1, 3000]], [[1, 5, 30]], [[1, 2000, 2000]]])(
  "busy users with requests of %j ms get about equal parts of the time",
  (requestsMs) => {
    const parts = serve(requestsMs.map((requestMs) => ({ requestMs }))).map(({ part }) => part);
    for (const part of parts) expect(Math.abs(part - 1 / parts.length)).toBeLessThan(0.06);
  },
);

it("a busy user gets the time that a modest one leaves, and the modest one never waits", () => {
  const [modest, busy] = serve([{ requestMs: 1, pauseMs: 50 }, { requestMs: 5 }]);
  expect(modest.waitedMs).toBe(0);
  expect(busy.part).toBeGreaterThan(0.9);
});

it("large writes count by their size against work-per-sec, but hardly slow down a user beside a nearly idle one", () => {
  const writer = { requestMs: 1, writeBytes: 100_000 };
  expect(serve([{ ...writer, rules: "on work-per-sec=100" }])[0].part).toBeCloseTo(0.02, 2);
  expect(serve([writer, { requestMs: 1, pauseMs: 900 }])[0].part).toBeGreaterThan(0.95);
});

it("a user stops waiting soon after the other has gone", () => {
  const [, busy] = serve([{ requestMs: 1, untilMs: 10 }, { requestMs: 3000 }]);
  expect(busy.waitedMs).toBeLessThan(2 * COMPETITION_MS);
});

it("work-per-sec limits a user that is alone", () => {
  expect(serve([{ rules: "work-per-sec=100", requestMs: 7 }])[0].part).toBeCloseTo(0.1, 2);
});
