/** Scenarios for pre-vote, leader stickiness, check-quorum and the new leader's no-op. */
import type { Message } from "@ferrite/raft";
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** A follower that returns from a partition must not cause an election. */
const loneFollower: Scenario = {
  name: "lone-follower",
  about: "a follower is partitioned for seconds and returns; the leader does not change",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    const [follower] = stage.others(leader);
    const before = stage.elections;
    stage.isolate(follower);
    stage.run(stage.prng.between(1000, 3000));
    stage.network.heal();
    stage.run(1000);
    if (stage.elections !== before) {
      stage.violated(
        "stable leader",
        `${stage.elections - before} elections caused by an isolated follower`,
      );
    }
  },
};

/** Idle nodes tick less often, but the leader must still send heartbeats in time. */
const idleCluster: Scenario = {
  name: "idle-cluster",
  about: "the cluster is idle for 30 seconds; the leader does not change",
  members: 3,
  play(stage) {
    stage.servingLeader();
    const before = stage.elections;
    stage.run(30_000);
    if (stage.elections !== before) {
      stage.violated("stable leader", `${stage.elections - before} elections in an idle cluster`);
    }
  },
};

/** The leader and a follower cannot reach each other, but both reach the third node (Cloudflare's 2020 outage). */
const brokenLink: Scenario = {
  name: "broken-link",
  about: "the link between the leader and one follower is cut, both reach the third node",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    const [follower] = stage.others(leader);
    const before = stage.elections;
    stage.network.cut(leader.member.id, follower.member.id);
    if (stage.prng.chance(0.5)) stage.network.cut(follower.member.id, leader.member.id);
    stage.run(stage.prng.between(3000, 5000));
    if (stage.elections !== before) {
      stage.violated(
        "stable leader",
        `${stage.elections - before} elections caused by a broken link`,
      );
    }
  },
};

/** An isolated leader must step down (check-quorum). */
const isolatedLeader: Scenario = {
  name: "isolated-leader",
  about: "the leader is isolated; it steps down, and its pending write gets a reply",
  members: 3,
  limits: { timeoutMs: 1500 },
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    stage.isolate(leader);
    const append = stage.client.write(leader);
    stage.until("stepping down", () => leader.replica?.role() !== "leader", 1000);
    const next = stage.servingLeader(stage.others(leader));
    stage.write(next);
    stage.until("a reply to the lost write", () => append.endMs !== Infinity, 5000);
  },
};

/** All nodes restart and no client writes, so only the no-op can establish the commit index. */
const quietRestart: Scenario = {
  name: "quiet-restart",
  about: "all nodes lose power; acknowledged writes are readable again without a new write",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    for (let count = 0; count < 3; count++) stage.write(leader);
    stage.kill(...stage.nodes);
    for (const node of stage.nodes) node.start();
    const reads = stage.nodes.map((node) => stage.client.read(node));
    stage.until("a read after the restart", () => reads.every((read) => read.outcome !== null));
    if (reads.some((read) => read.outcome === false)) {
      stage.violated("liveness", "a healthy cluster refuses reads after a restart");
    }
  },
};

/**
 * Makes both rivals campaign in the same term and holds their vote requests, so that either could win. Replaces the
 * network rule. Skips the run if the seed does not produce this state.
 */
function campaignTogether(stage: Stage, rivals: readonly SimNode[], voter: SimNode): void {
  const ids = rivals.map(({ member }) => member.id);
  const { network } = stage;
  const held = (kind: Message["kind"], id: string): Message[] =>
    network
      .held((from, to) => from === id || to === id)
      .map((payload) => messageOf(payload))
      .filter((message) => message !== null)
      .filter((message) => message.kind === kind);
  for (let attempt = 0; attempt < 20; attempt++) {
    network.forget();
    network.rule((from, to, payload) => {
      const kind = messageOf(payload)?.kind;
      if (ids.includes(from) && ids.includes(to)) return "drop";
      if (kind === "voteRequest") return "hold";
      return kind === "preVoteResponse" && from === voter.member.id ? "hold" : "pass";
    });
    stage.until("the pre-votes of both rivals", () =>
      ids.every((id) => held("preVoteResponse", id).length > 0),
    );
    network.releaseSome((_from, _to, payload) => messageOf(payload)?.kind === "preVoteResponse");
    const requests = (): Message[] => ids.flatMap((id) => held("voteRequest", id));
    if (!stage.wait(() => requests().length === ids.length, 30)) continue;
    if (new Set(requests().map(({ term }) => term)).size === 1) return;
  }
  stage.skip();
}

/** A vote from an earlier term arrives during the candidate's next campaign. */
const lateVotes: Scenario = {
  name: "late-votes",
  about:
    "a vote is held back until its candidate campaigns in a later term, which another node wins",
  members: 3,
  play(stage) {
    const [voter, one, two] = stage.nodes;
    campaignTogether(stage, [one, two], voter);
    // Delay the first vote.
    const late: (() => void)[] = [];
    stage.network.releaseSome((from, to) => from === one.member.id && to === voter.member.id);
    stage.network.divert((from, _to, payload, send) => {
      if (from === voter.member.id && messageOf(payload)?.kind === "voteResponse") late.push(send);
    });
    if (!stage.wait(() => late.length > 0, 100)) stage.skip();
    stage.network.forget();
    campaignTogether(stage, [one, two], voter);
    stage.network.releaseSome((from, to) => from === two.member.id && to === voter.member.id);
    stage.network.rule((from, to) =>
      from !== voter.member.id && to !== voter.member.id ? "drop" : "pass",
    );
    if (!stage.wait(() => two.replica?.role() === "leader", 100)) stage.skip();
    for (const send of late) send();
    stage.run(20);
  },
};

/** A longer log with an older last term must lose to a shorter log with a newer one. */
const longOldLog: Scenario = {
  name: "long-old-log",
  about:
    "a deposed leader has a long unreplicated log, and the others have committed a shorter one",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    stage.isolate(old);
    for (let count = 0; count < 8; count++) {
      stage.client.write(old);
      stage.run(1);
    }
    stage.run(20);
    stage.kill(old);
    const next = stage.servingLeader(stage.others(old));
    stage.write(next);
    // With the leader gone, the log comparison alone decides the election.
    stage.network.heal();
    stage.kill(next);
    old.start();
    const left = stage.others(next);
    stage.write(stage.servingLeader(left));
  },
};

/** A voter loses power between two vote requests of the same term. */
const twoCandidates: Scenario = {
  name: "two-candidates",
  about:
    "two nodes campaign in one term; the third votes for one, loses power and gets the other's request",
  members: 3,
  // With leases, a restarted node does not vote for an election timeout, which would hide a forgotten vote.
  limits: { leaseReads: false },
  syncMs: { low: 3, high: 6 },
  play(stage) {
    const [voter, one, two] = stage.nodes;
    campaignTogether(stage, [one, two], voter);
    let voted = false;
    stage.network.divert((from, _to, payload, send) => {
      const message = messageOf(payload);
      if (message?.kind !== "voteResponse" && message?.kind !== "voteRequest") return;
      if (from === voter.member.id && message.kind === "voteResponse" && message.granted)
        voted = true;
      send();
    });
    stage.network.releaseSome((from, to) => from === one.member.id && to === voter.member.id);
    if (!stage.wait(() => voted, 100)) stage.skip();
    stage.run(stage.prng.next());
    stage.kill(voter);
    voter.start();
    stage.network.releaseSome((from, to) => from === two.member.id && to === voter.member.id);
    stage.run(30);
  },
};

export const electionScenarios: readonly Scenario[] = [
  loneFollower,
  idleCluster,
  brokenLink,
  isolatedLeader,
  quietRestart,
  lateVotes,
  longOldLog,
  twoCandidates,
];
