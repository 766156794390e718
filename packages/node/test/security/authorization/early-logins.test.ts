import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  EARLY_LOGINS_BYTES_MAX,
  EARLY_LOGINS_MS,
  EarlyLogins,
} from "../../../src/security/authorization/early-logins.ts";

const LOGIN = { user: "shop", password: Buffer.from("sesame"), command: "AUTH" };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each<[string, (early: EarlyLogins) => void]>([
  ["the users are known", (early) => early.end()],
  ["EARLY_LOGINS_MS has passed", () => void vi.advanceTimersByTime(1)],
])(
  "logins that arrive during startup wait until %s, and later logins do not wait",
  async (_, end) => {
    const early = new EarlyLogins();
    const checked = vi.fn<() => void>();
    const turn = early.turnOf(LOGIN)?.then(checked);
    await vi.advanceTimersByTimeAsync(EARLY_LOGINS_MS - 1);
    expect(checked).not.toHaveBeenCalled();
    end(early);
    await turn;
    expect(checked).toHaveBeenCalledOnce();
    expect(early.turnOf(LOGIN)).toBeNull();
  },
);

it("after startup, the byte limit for requests that wait for the ACL state starts from zero in each new waiting period", () => {
  let delay = Promise.resolve();
  const early = new EarlyLogins(() => delay);
  early.end();
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBe(delay);
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBeNull();
  delay = Promise.resolve();
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBe(delay);
});

it("logins that wait during startup are limited in size and number", () => {
  const early = new EarlyLogins();
  expect(early.turnOf({ ...LOGIN, password: Buffer.alloc(EARLY_LOGINS_BYTES_MAX) })).toBeNull();
  const turns = Array.from({ length: 5000 }, () => early.turnOf(LOGIN));
  expect(turns.indexOf(null)).toBeGreaterThan(4000);
});
