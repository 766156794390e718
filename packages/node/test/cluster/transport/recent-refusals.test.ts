import { expect, it } from "vitest";
import {
  RecentRefusals,
  REFUSAL_KEPT_MS,
  REFUSED_NAMES_MAX,
} from "../../../src/cluster/transport/peers/recent-refusals.ts";

function refuseThrice(refusals: RecentRefusals, name: string): void {
  for (const text of ["first", "second", "third"]) refusals.record(name, text, 0);
}

it("the list of recent refusals reports why a node was last refused, but only after repeated attempts and only for REFUSAL_KEPT_MS", () => {
  const refusals = new RecentRefusals();
  refusals.record("once", "first", 0);
  refuseThrice(refusals, "again");
  expect(refusals.of("once", 0)).toBeNull();
  expect(refusals.of("again", REFUSAL_KEPT_MS - 1)).toBe("third");
  expect(refusals.of("again", REFUSAL_KEPT_MS)).toBeNull();
});

it("the list of recent refusals forgets the oldest node when it is full", () => {
  const refusals = new RecentRefusals();
  for (let n = 0; n <= REFUSED_NAMES_MAX; n++) refuseThrice(refusals, `n${n}`);
  expect([refusals.of("n0", 0), refusals.of("n1", 0)]).toEqual([null, "third"]);
});
