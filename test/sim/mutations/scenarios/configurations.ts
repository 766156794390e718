/** Scenarios for quorums during configuration changes (thesis, chapter 4; paper, section 6). */
import type { Configuration } from "@ferrite/raft";
import { enterJoint } from "@ferrite/raft";
import type { SimNode } from "../../world/sim-node.ts";
import { bringsEntries, messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

function idsOf(nodes: readonly SimNode[]): string[] {
  return nodes.map(({ member }) => member.id);
}

function simple(voters: readonly SimNode[], learners: readonly SimNode[] = []): Configuration {
  return {
    voters: idsOf(voters),
    votersOutgoing: [],
    learners: idsOf(learners),
    learnersNext: [],
  };
}

/** Proposes a configuration and waits until all of its members have applied it. */
function change(stage: Stage, to: Configuration): void {
  const leader = stage.servingLeader();
  if (!stage.configure(leader, to)) stage.skip();
  const members = new Set([...to.voters, ...to.learners]);
  stage.until("a change of the configuration", () => {
    const index = leader.replica!.core.lastIndex();
    return stage.nodes
      .filter(({ member }) => members.has(member.id))
      .every((node) => node.replica!.machine.appliedIndex === index);
  });
}

/** The leader and both learners are partitioned from the other two voters. */
const learnersDoNotCount: Scenario = {
  name: "learners-do-not-count",
  about: "the leader and two learners are partitioned; the other two voters continue without it",
  members: 3,
  joiners: 2,
  play(stage) {
    const [one, two, three, ...learners] = stage.nodes;
    change(stage, simple([one, two, three], learners));
    const leader = stage.servingLeader();
    stage.isolate(leader, ...learners);
    stage.client.write(leader);
    stage.run(50);
    const rest = stage.others(leader, ...learners);
    stage.write(stage.servingLeader(rest));
  },
};

/** One half of a joint configuration cannot commit alone. */
const halfOfJoint: Scenario = {
  name: "half-of-joint",
  about:
    "a leader is partitioned with the new half of a joint configuration; the old half continues without it",
  members: 3,
  joiners: 2,
  play(stage) {
    const [one, two, three, ...newcomers] = stage.nodes;
    change(stage, simple([one, two, three], newcomers));
    const leader = stage.servingLeader();
    const rest = stage.others(leader, ...newcomers);
    stage.isolate(leader, ...newcomers);
    const current = leader.replica!.core.status().configuration;
    stage.configure(leader, enterJoint(current, simple([leader, ...newcomers])));
    stage.client.write(leader);
    stage.run(50);
    stage.write(stage.servingLeader(rest));
  },
};

/** A configuration stops applying when its log entry is overwritten. */
const takenBack: Scenario = {
  name: "taken-back",
  about:
    "an isolated leader appends a configuration that no other node receives; it is overwritten",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    const [one] = stage.others(leader);
    stage.isolate(leader);
    stage.configure(leader, simple([leader, one]));
    stage.run(20);
    stage.write(stage.servingLeader(stage.others(leader)));
  },
};

/** The bug in single-server membership changes that was reported in 2015. */
const twoChangesInTwoTerms: Scenario = {
  name: "two-changes-in-two-terms",
  about:
    "a change from an earlier term is uncommitted, and a new leader begins another before committing an entry of its term",
  members: 4,
  joiners: 1,
  play(stage) {
    const [newcomer] = stage.nodes.slice(4);
    const founders = stage.nodes.slice(0, 4);
    const first = stage.servingLeader();
    stage.write(first);
    stage.run(60);
    const [second, helper, other] = founders.filter((node) => node !== first);
    // The first change adds a node. Only the first leader and the new node receive it.
    const gets = (id: string): boolean => id === first.member.id || id === newcomer.member.id;
    stage.network.rule((_from, to, payload) => {
      return !gets(to) && bringsEntries(payload) ? "drop" : "pass";
    });
    if (!stage.configure(first, simple([...founders, newcomer]))) stage.skip();
    stage.run(40);
    stage.kill(first);
    stage.kill(newcomer);
    // The second change removes the first leader. Two of three nodes commit it, and `other` receives nothing.
    stage.network.rule((_from, to, payload) => {
      return to === other.member.id && bringsEntries(payload) ? "drop" : "pass";
    });
    const wanted = [second, helper];
    if (!stage.wait(() => wanted.some((node) => node.replica!.role() === "leader"), 5000)) {
      stage.skip();
    }
    const leader = stage.leader(wanted);
    const without = simple(founders.filter((node) => node !== first));
    stage.configure(leader, without);
    stage.run(20);
    stage.configure(leader, without);
    stage.run(20);
    stage.kill(leader);
    stage.isolate(...wanted.filter((node) => node !== leader));
    stage.network.passAll();
    first.start();
    newcomer.start();
    stage.run(1500);
  },
};

/** A partitioned leader tries to remove the unreachable members one by one. */
const lonelyRemoval: Scenario = {
  name: "lonely-removal",
  about: "an isolated leader is asked to remove the other members and then to write",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    const [one] = stage.others(leader);
    stage.isolate(leader);
    stage.configure(leader, simple([leader, one]));
    stage.run(20);
    stage.configure(leader, simple([leader]));
    stage.run(20);
    stage.client.write(leader);
    stage.run(50);
    stage.write(stage.servingLeader(stage.others(leader)));
  },
};

/** The voters' pre-vote requests are dropped, so only a learner could win. */
const quietLearner: Scenario = {
  name: "quiet-learner",
  about:
    "the leader dies and the voters' pre-vote requests are dropped; the learner does not campaign",
  members: 3,
  joiners: 1,
  play(stage) {
    const [one, two, three, learner] = stage.nodes;
    change(stage, simple([one, two, three], [learner]));
    const leader = stage.servingLeader();
    stage.kill(leader);
    stage.network.rule((from, _to, payload) => {
      const isPreVoteRequest = messageOf(payload)?.kind === "preVoteRequest";
      return isPreVoteRequest && from !== learner.member.id ? "drop" : "pass";
    });
    stage.wait(() => learner.replica?.role() === "leader", 2000);
    if (learner.replica?.role() === "leader") {
      stage.violated(
        "leaders are voters",
        `${learner.member.name} is leader although it is a learner`,
      );
    }
  },
};

/** A node outside the configuration sends messages, before and after an election. */
const strangers: Scenario = {
  name: "strangers",
  about: "a node outside the configuration sends random requests, responses and votes",
  members: 3,
  play(stage) {
    const nonMemberId = "99999999-0000-4000-8000-000000000009";
    const disturb = (): void => {
      for (const node of stage.nodes) {
        const term = node.replica!.core.term();
        const ends = { from: nonMemberId, to: node.member.id, term };
        for (const message of stage.prng.chance(0.5) ? strayResponses(ends) : strayRequests(ends)) {
          node.replica!.onPayload(nonMemberId, { kind: "raft", message }, 0);
        }
      }
    };
    for (let round = 0; round < 30; round++) {
      disturb();
      stage.run(stage.prng.between(1, 30));
    }
    const leader = stage.servingLeader();
    for (let round = 0; round < 10; round++) {
      disturb();
      stage.write(leader.replica?.role() === "leader" ? leader : stage.servingLeader());
    }
  },
};

interface Ends {
  readonly from: string;
  readonly to: string;
  readonly term: number;
}

function strayResponses(ends: Ends): Parameters<typeof strayList>[0] {
  const refused = { success: false, matchIndex: 0, rejectedIndex: 0, hintIndex: 0, hintTerm: 0 };
  return strayList([
    { kind: "appendResponse", ...ends, ...refused },
    { kind: "appendResponse", ...ends, ...refused, success: true, matchIndex: 1 },
    { kind: "heartbeatResponse", ...ends, readRound: 1 },
    { kind: "snapshotResponse", ...ends, index: 1, nextOffsetBytes: 0, installed: true },
    { kind: "voteResponse", ...ends, granted: true },
    { kind: "preVoteResponse", ...ends, granted: true },
    { kind: "readIndexResponse", ...ends, requestId: 1, index: 1 },
  ]);
}

function strayRequests(ends: Ends): Parameters<typeof strayList>[0] {
  return strayList([
    { kind: "readIndexRequest", ...ends, requestId: 7 },
    { kind: "preVoteRequest", ...ends, lastIndex: 0, lastTerm: 0, transfer: false },
    { kind: "timeoutNow", ...ends, term: 0 },
  ]);
}

function strayList(
  messages: readonly NonNullable<ReturnType<typeof messageOf>>[],
): readonly NonNullable<ReturnType<typeof messageOf>>[] {
  return messages;
}

export const configurationScenarios: readonly Scenario[] = [
  learnersDoNotCount,
  halfOfJoint,
  takenBack,
  twoChangesInTwoTerms,
  lonelyRemoval,
  quietLearner,
  strangers,
];
