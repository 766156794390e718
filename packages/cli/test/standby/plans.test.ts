import type { NodeState } from "@ferrite/node";
import { describe, expect, it } from "vitest";
import { planLines, planPromotion } from "../../src/standby/promotion-plan.ts";
import { switchSteps } from "../../src/standby/switch-region.ts";
import type { MemberReport } from "../../src/status/node-report.ts";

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
    shardIds: [],
    isRepairing: false,
    lostSlots: 0,
    plan: null,
    ...more,
  };
}

const plan = (states: NodeState[], without: string[] = []) =>
  planPromotion({ states, silent: [] }, without);

describe("the plan of a promotion", () => {
  it("prefers intact data, then the higher term, then the longer log", () => {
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

  it("keeps a source that is restarting, unless it is left out before any node has joined it", () => {
    const begun = plan([state("a"), state("b", { index: 11 }), state("c")]);
    const waiting = [state("a", { plan: begun, hasLeader: true }), state("c")];
    expect(plan(waiting)).toEqual(begun);
    expect(plan(waiting, ["b"]).shards[0].source).toBe("a");
    const joined = state("c", { plan: begun, genesis: { clusterId: "new", members: [] } });
    expect(plan([waiting[0], joined], ["b"]).shards[0].source).toBe("b");
  });

  it.each([
    [[state("a"), state("e1", { region: "east" })], "the voter e1 is running"],
    [[state("a"), state("b", { hasLeader: true })], "b still has a leader"],
    [[state("a", { shardId: 1 })], "no standby node of the first shard"],
    [
      [state("a"), state("b", { genesis: { clusterId: "other", members: [] } })],
      "different clusters",
    ],
  ])("is refused in case %#", (states, text) => {
    expect(() => plan(states)).toThrow(text);
  });

  it("names a shard that has no standby as lost", () => {
    const states = [state("a", { shardIds: [0, 1] })];
    expect(planLines(plan(states), { states, silent: [] }).at(-1)).toMatch(/^lost +shard 1/);
  });
});

describe("the steps of a switch", () => {
  /** Capitals are voters, and the first letter is the region. */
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

  it("alternate, and demote the leader last", () => {
    expect(steps("E1 E2 E3 w1 w2 w3")).toBe(
      "PROMOTE w1, DEMOTE E2, PROMOTE w2, DEMOTE E3, PROMOTE w3, DEMOTE E1",
    );
  });

  it("continue an interrupted switch, and do nothing after a complete one", () => {
    expect(steps("E1 e2 e3 W1 W2 w3")).toBe("PROMOTE w3, DEMOTE E1");
    expect(steps("E1 E2 E3 w1", "e")).toBe("");
  });

  it("are refused if too few voters would remain", () => {
    expect(() => steps("E1 E2 E3 w1 w2")).toThrow("w has 2 members");
    expect(() => steps("E1", "typo")).toThrow("typo has 0 members");
  });
});
