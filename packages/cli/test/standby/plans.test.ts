import type { NodeState } from "@ferrite/node";
import { describe, expect, it } from "vitest";
import { followersOf } from "../../src/backup/backup-source.ts";
import { planLines, planPromotion } from "../../src/standby/promote-standby.ts";
import { switchSteps } from "../../src/standby/standby-command.ts";
import type { MemberReport, NodeReport } from "../../src/status/node-report.ts";

function state(name: string, more: Partial<NodeState> = {}): NodeState {
  return {
    name,
    peerAddress: `${name}:1`,
    region: "west",
    shardId: 0,
    genesis: { clusterId: "old", members: [] },
    voters: ["e1"],
    hasLeader: false,
    problem: null,
    term: 2,
    timeMs: 0,
    index: 10,
    keys: 1,
    isIncomplete: false,
    standbys: [],
    electorate: ["a", "b", "c"],
    shards: [],
    isRepairing: false,
    lostSlots: 0,
    plan: null,
    promoted: null,
    ...more,
  };
}

const plan = (states: NodeState[], without: string[] = [], id = "first") =>
  planPromotion({ states, silent: [] }, without, id);

describe("the plan for promoting a standby region", () => {
  it("chooses the node to copy from (the source) by complete data first, then by the higher term, then by the longer log", () => {
    const states = [
      state("a"),
      state("b", { index: 11 }),
      state("c", { term: 1, index: 99 }),
      state("d", { index: 99, isIncomplete: true }),
      state("e", { index: 99, region: "north" }),
    ];
    expect(plan(states).shards).toMatchObject([{ source: "b", nodes: { length: 4 } }]);
    expect(plan(states, ["b"]).shards).toMatchObject([{ source: "a", nodes: { length: 3 } }]);
  });

  it("is refused unless a majority of the standby nodes responds or --without names every absent node", () => {
    expect(() => plan([state("a")])).toThrow(/only 1 of 3 .* --without b c$/);
    expect(() => plan([state("a")], ["b"])).toThrow(/--without c$/);
    expect(plan([state("a")], ["b", "c"]).without).toEqual(["b", "c"]);
    expect(plan([state("a"), state("b")]).without).toEqual([]);
    expect(() => plan([state("a", { electorate: ["a", "b"] })])).toThrow("only 1 of 2");
  });

  it("keeps its source node even if that node does not respond, unless --without excludes the source before any node has joined the new cluster", () => {
    const begun = plan([state("a"), state("b", { index: 11 }), state("c")]);
    const waiting = [state("a", { plan: begun }), state("c")];
    expect(() => plan(waiting)).toThrow("the source b does not respond");
    expect(plan(waiting, ["b"], "second")).toMatchObject({
      id: "first",
      shards: [{ source: "a" }],
    });
    const joined = state("c", { plan: begun, genesis: { clusterId: "new", members: [] } });
    expect(plan([waiting[0], joined], ["b"]).shards[0].source).toBe("b");
  });

  describe("after an interruption", () => {
    const begun = plan([state("a"), state("b", { index: 11 }), state("c")]);
    const waiting = state("a", { plan: begun });
    const inCluster = (clusterId: string) => ({ genesis: { clusterId, members: [] } });
    const source = state("b", { plan: begun, ...inCluster("new") });

    it("refuses to exclude a source node that is still running", () => {
      expect(() => plan([waiting, source], ["b"])).toThrow("the source b is running");
    });

    it("checks again that the primary region is down when the source node is excluded", () => {
      const leader = state("e1", { region: "east" });
      expect(() => plan([waiting, state("c"), leader], ["b"])).toThrow("the voter e1 is running");
      expect(() => plan([waiting, state("c", { hasLeader: true })], ["b"])).toThrow("has a leader");
    });

    it("is made afresh if the source node never received the first plan", () => {
      const leader = state("e1", { region: "east" });
      expect(() => plan([waiting, state("b"), leader])).toThrow("the voter e1 is running");
      expect(plan([waiting, state("b"), state("c", { index: 12 })]).shards[0].source).toBe("c");
    });

    it("is the newer plan if one node has missed a change of source node, and is refused if both sources have formed clusters", () => {
      const changed = plan([state("c", { plan: begun, index: 11 }), waiting], ["b"]);
      const second = state("c", { plan: changed, ...inCluster("newer") });
      expect(plan([waiting, second])).toEqual(changed);
      expect(() => plan([waiting, source, second])).toThrow("different clusters");
    });
  });

  it.each([
    [[state("a"), state("e1", { region: "east" })], "the voter e1 is running"],
    [[state("a"), state("b", { hasLeader: true })], "b still has a leader"],
    [[state("a", { shardId: 1 })], "no standby node of the first shard"],
    [
      [state("a"), state("b", { genesis: { clusterId: "other", members: [] } })],
      "different clusters",
    ],
  ])(
    "is refused with a reason if the old cluster is still running, or if standby nodes are missing or belong to different clusters (case %#)",
    (states, text) => {
      expect(() => plan(states)).toThrow(text);
    },
  );

  it("reports a shard as lost if none of the shard's nodes responds and --without excludes all of those nodes", () => {
    const shards = [{ id: 1, names: ["e2", "d"] }];
    const states = [state("a", { shards }), state("b", { shards })];
    expect(() => plan(states)).toThrow(/shard 1 responds; .* --without e2 d$/);
    const lines = planLines(plan(states, ["e2", "d"]), { states, silent: [] });
    expect(lines.at(-1)).toMatch(/^lost +shard 1/);
  });
});

it("a standby node is not among the followers that may serve a backup in place of the leader", () => {
  const members = ["standby", "leader", "follower"].map(
    (id) => ({ id, connected: true, matchIndex: 5, isStandby: id === "standby" }) as MemberReport,
  );
  const report: Partial<NodeReport> = { members, leaderId: "leader" };
  expect(followersOf(report as NodeReport)).toEqual([members[2]]);
});

describe("the steps of a region switch", () => {
  /**
   * Returns the steps that move the voters to `region`. In `names`, an upper-case name is a voter, a lower-case name is a learner,
   * and the first letter is the node's region.
   */
  const steps = (names: string, region = "w") => {
    const members = names.split(" ").map((name) => {
      const first = name[0].toLowerCase();
      return {
        id: name,
        name,
        region: first,
        learner: name[0] === first,
        connected: true,
      } as MemberReport;
    });
    return switchSteps({ members, leaderId: "E1" }, region)
      .map(([action, name]) => `${action} ${name}`)
      .join(", ");
  };

  it("alternate between promoting and demoting, and demote the leader last", () => {
    expect(steps("E1 E2 E3 w1 w2 w3")).toBe(
      "PROMOTE w1, DEMOTE E2, PROMOTE w2, DEMOTE E3, PROMOTE w3, DEMOTE E1",
    );
  });

  it("omit what an interrupted switch has already done, and are empty if the voters are already in the target region", () => {
    expect(steps("E1 e2 e3 W1 W2 w3")).toBe("PROMOTE w3, DEMOTE E1");
    expect(steps("E1 E2 E3 w1", "e")).toBe("");
  });

  it("are refused if the target region has too few members", () => {
    expect(() => steps("E1 E2 E3 w1 w2")).toThrow("w has 2 members");
    expect(() => steps("E1", "typo")).toThrow("typo has 0 members");
  });
});
