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
  ["the first seconds are over", () => void vi.advanceTimersByTime(1)],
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

it("the byte limit for waiting logins applies separately to each later delay", () => {
  let delay = Promise.resolve();
  const early = new EarlyLogins(() => delay);
  early.end();
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBe(delay);
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBeNull();
  delay = Promise.resolve();
  expect(early.turnOf(EARLY_LOGINS_BYTES_MAX / 2)).toBe(delay);
});

it("limits the size and number of waiting logins", () => {
  const early = new EarlyLogins();
  expect(early.turnOf({ ...LOGIN, password: Buffer.alloc(EARLY_LOGINS_BYTES_MAX) })).toBeNull();
  const turns = Array.from({ length: 5000 }, () => early.turnOf(LOGIN));
  expect(turns.indexOf(null)).toBeGreaterThan(4000);
});
