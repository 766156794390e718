import { describe, expect, it } from "vitest";
import { ReservedSlots } from "../../../src/security/authentication/reserved-slots.ts";

describe("Places beyond maxclients (limit: maxclients-reserved)", () => {
  it("are so many for this machine, and as many for everybody else", () => {
    const places = new ReservedSlots(() => 1);
    expect(places.take(1, "unix")).toBeNull();
    expect(places.take(2, "remote")).toBeNull();
    places.prove(1);
    expect(places.hasRoom("loopback")).toBe(false);
    expect(places.hasRoom("remote")).toBe(true);
    expect(places.take(3, "remote")).toBe(2);
    expect(places.count).toBe(2);
  });

  it("are given up in the order in which they were taken, but not while a password is checked", () => {
    const places = new ReservedSlots(() => 3);
    for (const id of [1, 2, 3]) places.take(id, "loopback");
    places.checking(1, true);
    places.prove(2);
    expect(places.take(4, "loopback")).toBe(3);
    places.checking(1, false);
    expect(places.take(5, "loopback")).toBe(1);
  });

  it("are worth as many TLS handshakes a second to clients from elsewhere, and any number to this machine", () => {
    const places = new ReservedSlots(() => 2);
    const outcomes = (nowMs: number) => [1, 2, 3].map(() => places.mayShakeHands("remote", nowMs));
    expect(outcomes(5_000)).toEqual([true, true, false]);
    expect(places.mayShakeHands("loopback", 5_999)).toBe(true);
    expect(outcomes(6_000)).toEqual([true, true, false]);
  });

  it("are none when the limit is 0, whoever has one still", () => {
    let limit = 1;
    const places = new ReservedSlots(() => limit);
    places.take(1, "loopback");
    limit = 0;
    expect(places.hasRoom("loopback")).toBe(false);
  });
});
