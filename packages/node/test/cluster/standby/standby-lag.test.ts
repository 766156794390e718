import { describe, expect, it } from "vitest";
import { CommitHistory, LAG_SAMPLES_MAX } from "../../../src/cluster/standby/standby-lag.ts";
import {
  announcedMembers,
  isLocationName,
  LOCATION_LENGTH_MAX,
  standbyMembers,
} from "../../../src/engine/membership/regions.ts";

describe("the lag of a standby", () => {
  it("is zero in an idle cluster, and otherwise counts from the last moment at which the node had applied all committed entries", () => {
    const history = new CommitHistory();
    for (const atMs of [0, 100, 60_000]) history.record({ commitIndex: 7, atMs }, 7);
    expect(history.lagOf(7, { commitIndex: 7, atMs: 60_050 })).toEqual({ entries: 0, ms: 0 });
    history.record({ commitIndex: 9, atMs: 60_100 }, 7);
    expect(history.lagOf(8, { commitIndex: 12, atMs: 60_150 })).toEqual({ entries: 4, ms: 150 });
    expect(history.lagOf(9, { commitIndex: 12, atMs: 60_150 })).toEqual({ entries: 3, ms: 50 });
  });

  it("is never understated, even after more than LAG_SAMPLES_MAX samples", () => {
    const history = new CommitHistory();
    const last = 5 * LAG_SAMPLES_MAX;
    for (let at = 1; at <= last; at++) history.record({ commitIndex: at, atMs: at }, 0);
    const now = { commitIndex: last, atMs: last };
    expect(history.lagOf(0, now).ms).toBe(last - 1);
    for (let match = 1; match < last; match++) {
      expect(history.lagOf(match, now).ms).toBeGreaterThanOrEqual(last - match);
    }
    expect(history.lagOf(last - 2, now).ms).toBeLessThan(5);
  });
});

describe("regions", () => {
  const member = (name: string, region?: string) => ({
    name,
    isSelf: name.endsWith("*"),
    learner: name.startsWith("learner"),
    location: region === undefined ? undefined : { region, zone: "" },
  });
  const names = (members: readonly { name: string }[]) => members.map(({ name }) => name);

  it("have no effect in a cluster that configures none", () => {
    const members = [member("voter"), member("learner*", ""), member("learner unmet")];
    expect([announcedMembers(members), standbyMembers(members)]).toEqual([members, []]);
  });

  it("turn a learner in another or an unknown region into a standby, but never turn a voter into one", () => {
    const kept = [
      member("voter*", "east"),
      member("voter far", "north"),
      member("learner", "east"),
    ];
    const members = [...kept, member("learner far", "west"), member("learner unmet")];
    expect(announcedMembers(members)).toEqual(kept);
    expect(names(standbyMembers(members))).toEqual(["learner far", "learner unmet"]);
  });

  it("have names of at most LOCATION_LENGTH_MAX characters", () => {
    const texts = [0, 1].map((more) => "x".repeat(LOCATION_LENGTH_MAX + more));
    expect(texts.map(isLocationName)).toEqual([true, false]);
  });
});
