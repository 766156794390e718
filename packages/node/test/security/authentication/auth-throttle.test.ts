import { describe, expect, it } from "vitest";
import {
  AuthThrottle,
  THROTTLE_SETTINGS_DEFAULT,
} from "../../../src/security/authentication/auth-throttle.ts";
import type {
  ThrottleLimits,
  ThrottleTicket,
} from "../../../src/security/authentication/auth-throttle.ts";

const MINUTE_MS = 60_000;

class Guesser {
  nowMs = 5_000;
  readonly throttle: AuthThrottle;

  constructor(limits: Partial<ThrottleLimits> = {}, settings = THROTTLE_SETTINGS_DEFAULT) {
    this.throttle = new AuthThrottle(settings, limits);
  }

  admit(name = "alice", address = "10.0.0.9"): { waitMs: number; ticket: ThrottleTicket } {
    const admission = this.throttle.admit(name, address, this.nowMs);
    if (admission?.kind !== "admitted") throw new Error("not admitted");
    return admission;
  }

  /** Waits until the throttle allows the next attempt, makes one wrong guess, and returns the length of the wait. */
  fail(name = "alice", address = "10.0.0.9"): number {
    const { waitMs, ticket } = this.admit(name, address);
    this.nowMs += waitMs;
    this.throttle.settle(ticket, "failure", this.nowMs);
    return waitMs;
  }

  succeed(name = "alice", address = "10.0.0.9"): number {
    const { waitMs, ticket } = this.admit(name, address);
    this.nowMs += waitMs;
    this.throttle.settle(ticket, "success", this.nowMs);
    return waitMs;
  }

  /** Returns how long the next attempt would wait, without counting it as a failure. */
  waitOf(name = "alice", address = "10.0.0.9"): number {
    const { waitMs, ticket } = this.admit(name, address);
    this.throttle.settle(ticket, "unknown", this.nowMs);
    return waitMs;
  }
}

describe("Failed logins of one user from one address (S26, F15)", () => {
  it("cause no delay for the first three, and then a delay of 100 ms that doubles up to ten seconds", () => {
    const guesser = new Guesser();
    const waits = Array.from({ length: 14 }, () => guesser.fail());
    expect(waits).toEqual([
      0, 0, 0, 0, 100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000, 10_000,
    ]);
  });

  it("do not delay other users at that address, or the same user at another address", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 8; count++) guesser.fail();
    expect(guesser.waitOf("alice")).toBe(1_600);
    expect(guesser.waitOf("bob")).toBe(0);
    expect(guesser.waitOf("alice", "10.0.0.10")).toBe(0);
  });

  it("are reset by the right password, or after 15 minutes without a failure", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 6; count++) guesser.fail();
    expect(guesser.succeed()).toBe(400);
    expect([1, 2, 3, 4, 5].map(() => guesser.fail())).toEqual([0, 0, 0, 0, 100]);
    guesser.nowMs += 15 * MINUTE_MS - 1;
    expect(guesser.fail()).toBe(0);
    expect(guesser.waitOf()).toBe(400);
    guesser.nowMs += 15 * MINUTE_MS;
    expect([1, 2, 3, 4, 5].map(() => guesser.fail())).toEqual([0, 0, 0, 0, 100]);
  });

  it("include attempts that are still pending, so concurrent guesses are delayed one after another", () => {
    const guesser = new Guesser();
    const waits = Array.from({ length: 8 }, () => guesser.admit().waitMs);
    expect(waits).toEqual([0, 0, 0, 0, 100, 300, 700, 1_500]);
  });

  it("let four delayed attempts wait, and cause any further attempt to be refused with a retry time", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 5; count++) guesser.fail();
    const waiting = [1, 2, 3, 4].map(() => guesser.admit());
    expect(waiting.map(({ waitMs }) => waitMs)).toEqual([200, 600, 1_400, 3_000]);
    expect(guesser.throttle.admit("alice", "10.0.0.9", guesser.nowMs)).toEqual({
      kind: "refused",
      retryAfterMs: 6_200,
    });
    guesser.nowMs += 200;
    guesser.throttle.begin(waiting[0].ticket);
    expect(guesser.throttle.admit("alice", "10.0.0.9", guesser.nowMs)?.kind).toBe("admitted");
  });

  it("only delay a login with the right password, and never lock the user out", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 30; count++) guesser.fail();
    const waitMs = guesser.succeed();
    expect(waitMs).toBe(10_000);
    expect(guesser.waitOf()).toBe(0);
  });

  it("are not counted if the password check ended without a result", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 50; count++) {
      guesser.throttle.settle(guesser.admit().ticket, "unknown", guesser.nowMs);
    }
    expect(guesser.waitOf()).toBe(0);
    expect(guesser.throttle.entries).toBe(0);
  });
});

describe("Failed logins from one address, summed over all users (S26)", () => {
  it("delay all users at that address after 20 failures, by at most a second", () => {
    const guesser = new Guesser();
    const waits = Array.from({ length: 28 }, (_, index) => guesser.fail(`user-${index}`));
    expect(waits.slice(0, 21).every((waitMs) => waitMs === 0)).toBe(true);
    expect(waits.slice(21)).toEqual([100, 200, 400, 800, 1_000, 1_000, 1_000]);
    expect(guesser.waitOf("alice", "10.0.0.10")).toBe(0);
  });

  it("are not reset by a successful login of another user", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 24; count++) guesser.fail(`user-${count}`);
    guesser.succeed("mallory");
    expect(guesser.waitOf("alice")).toBeGreaterThan(0);
  });

  it("do not accumulate if they are rare: one is forgotten every 45 seconds", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 200; count++) {
      expect(guesser.fail(`user-${count}`)).toBe(0);
      guesser.nowMs += 45_000;
    }
  });

  it("stop causing delays within five minutes, even after 2,000 failures", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 2_000; count++) guesser.fail(`user-${count}`);
    guesser.nowMs += 5 * MINUTE_MS;
    expect(guesser.waitOf("alice")).toBe(0);
  });

  it("do not include pending logins, so many users can log in at the same time without delay", () => {
    const guesser = new Guesser();
    const admissions = Array.from({ length: 500 }, (_, index) => guesser.admit(`user-${index}`));
    expect(admissions.every(({ waitMs }) => waitMs === 0)).toBe(true);
  });
});

describe("The table in which the throttle tracks failed logins", () => {
  it("has a bounded number of entries (limit: entriesMax)", () => {
    const guesser = new Guesser({ entriesMax: 100 });
    for (let count = 0; count < 1_000; count++) guesser.fail(`user-${count}`, `10.0.${count}.1`);
    expect(guesser.throttle.entries).toBe(200);
  });

  it("distinguishes very long user names that differ only in their last character", () => {
    const guesser = new Guesser();
    const long = "x".repeat(16_384);
    for (let count = 0; count < 5; count++) guesser.fail(`${long}1`);
    expect(guesser.waitOf(`${long}1`)).toBe(200);
    expect(guesser.waitOf(`${long}2`)).toBe(0);
  });

  it("keeps the entry of a user who is being delayed during a flood of failed logins with invented names (S26)", () => {
    const guesser = new Guesser({ entriesMax: 100 });
    for (let count = 0; count < 8; count++) guesser.fail("alice");
    for (let count = 0; count < 1_000; count++) guesser.fail(`user-${count}`, `10.0.${count}.1`);
    expect(guesser.throttle.delayedUsers).toBe(1);
    expect(guesser.waitOf("alice")).toBe(1_600);
  });

  it("tracks a new user even if it is full of users that are being delayed", () => {
    const guesser = new Guesser({ entriesMax: 40 });
    for (let count = 0; count < 80; count++) {
      for (let failure = 0; failure < 5; failure++)
        guesser.fail(`user-${count}`, `10.0.${count}.1`);
    }
    const waits = [1, 2, 3, 4, 5, 6].map(() => guesser.fail("alice", "10.9.9.9"));
    expect(waits).toEqual([0, 0, 0, 0, 100, 200]);
  });
});

describe("The login throttle", () => {
  it("neither counts nor remembers failures while it is disabled", () => {
    const guesser = new Guesser();
    for (let count = 0; count < 8; count++) guesser.fail();
    const { ticket } = guesser.admit();
    guesser.throttle.configure({ isEnabled: false, maxDelayMs: 10_000 });
    expect(guesser.throttle.admit("alice", "10.0.0.9", guesser.nowMs)).toBeNull();
    guesser.throttle.settle(ticket, "failure", guesser.nowMs);
    expect(guesser.throttle.entries).toBe(0);
  });

  it("applies a new maximum delay from the next failure on", () => {
    const guesser = new Guesser({}, { isEnabled: true, maxDelayMs: 500 });
    const waits = Array.from({ length: 9 }, () => guesser.fail());
    expect(waits).toEqual([0, 0, 0, 0, 100, 200, 400, 500, 500]);
    guesser.throttle.configure({ isEnabled: true, maxDelayMs: 200 });
    guesser.nowMs += 500;
    expect([guesser.fail(), guesser.fail()]).toEqual([0, 200]);
  });
});
