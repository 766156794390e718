import { describe, expect, it } from "vitest";
import { ReservedSlots } from "../../../src/security/authentication/reserved-slots.ts";

describe("Reserved connection slots beyond maxclients (limit: maxclients-reserved)", () => {
  it("are counted separately for local and remote clients", () => {
    const slots = new ReservedSlots(() => 1);
    expect(slots.take(1, "unix")).toBeNull();
    expect(slots.take(2, "remote")).toBeNull();
    slots.prove(1);
    expect(slots.hasRoom("loopback")).toBe(false);
    expect(slots.hasRoom("remote")).toBe(true);
    expect(slots.take(3, "remote")).toBe(2);
    expect(slots.count).toBe(2);
  });

  it("are reclaimed from the oldest client first, but not from a client that has run an admin command or whose password is being checked", () => {
    const slots = new ReservedSlots(() => 3);
    for (const id of [1, 2, 3]) slots.take(id, "loopback");
    slots.checking(1, true);
    slots.prove(2);
    expect(slots.take(4, "loopback")).toBe(3);
    slots.checking(1, false);
    expect(slots.take(5, "loopback")).toBe(1);
  });

  it("allow as many remote TLS handshakes per second as there are slots, and do not limit local handshakes", () => {
    const slots = new ReservedSlots(() => 2);
    const outcomes = (nowMs: number) => [1, 2, 3].map(() => slots.mayShakeHands("remote", nowMs));
    expect(outcomes(5_000)).toEqual([true, true, false]);
    expect(slots.mayShakeHands("loopback", 5_999)).toBe(true);
    expect(outcomes(6_000)).toEqual([true, true, false]);
  });

  it("are unavailable if the limit is 0, even if a client still holds a slot", () => {
    let limit = 1;
    const slots = new ReservedSlots(() => limit);
    slots.take(1, "loopback");
    limit = 0;
    expect(slots.hasRoom("loopback")).toBe(false);
  });
});
