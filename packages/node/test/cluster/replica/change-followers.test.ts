import { beforeEach, describe, expect, it } from "vitest";
import { ChangeFollowers } from "../../../src/cluster/replica/members/change-followers.ts";
import type { ChangePhase, MemberChange } from "../../../src/engine/membership/member.ts";

let followers: ChangeFollowers;
let reported: (string | null)[];

beforeEach(() => {
  followers = new ChangeFollowers();
  reported = [];
});

function change(id: number, phase: ChangePhase): MemberChange {
  return {
    id,
    kind: "add",
    name: "n4",
    target: null,
    replaces: null,
    asLearner: false,
    newcomer: "n4",
    address: null,
    phase,
    reason: null,
    startedMs: 0,
  };
}

function follow(changeId: number, until: "accepted" | "over", deadlineMs = 1000): () => void {
  const done = (found: MemberChange | null): void =>
    void reported.push(found === null ? null : `${found.id} ${found.phase}`);
  return followers.add({ changeId, until, deadlineMs, done });
}

describe("a listener for a membership change", () => {
  it("is notified once, when the change is accepted or when it finishes", () => {
    followers.saw(change(1, "asked"));
    follow(1, "accepted");
    follow(1, "over");
    expect(reported).toEqual([]);
    followers.saw(change(1, "waiting"));
    followers.saw(change(1, "catchingUp"));
    expect(reported).toEqual(["1 waiting"]);
    followers.saw(change(1, "done"));
    followers.saw(change(1, "done"));
    expect(reported).toEqual(["1 waiting", "1 done"]);
  });

  it("is notified at once if the change was already refused, whichever phase it waits for", () => {
    followers.saw(change(1, "refused"));
    follow(1, "accepted");
    follow(1, "over");
    expect(reported).toEqual(["1 refused", "1 refused"]);
  });

  it("gets the current phase at its deadline", () => {
    followers.saw(change(1, "waiting"));
    follow(1, "over", 500);
    followers.tick(499);
    expect(reported).toEqual([]);
    followers.tick(500);
    followers.tick(501);
    expect(reported).toEqual(["1 waiting"]);
  });

  it("gets the last known phase if a later change appears first, as after a snapshot, and gets null if its change is unknown", () => {
    followers.saw(change(1, "catchingUp"));
    follow(1, "over");
    followers.saw(change(3, "asked"));
    expect(reported).toEqual(["1 catchingUp"]);
    for (let id = 4; id < 40; id++) followers.saw(change(id, "done"));
    follow(2, "over", 10);
    expect(reported).toEqual(["1 catchingUp", null]);
  });

  it("gets the current phase when the node stops, unless the listener was cancelled", () => {
    followers.saw(change(1, "waiting"));
    follow(1, "over")();
    follow(1, "over");
    followers.stop();
    expect(reported).toEqual(["1 waiting"]);
  });
});
