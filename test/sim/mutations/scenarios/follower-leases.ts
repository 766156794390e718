/** Each scenario tries to acknowledge a write that a lease holder does not know of, and then reads at the holder. */
import type { PeerPayload } from "@ferrite/node/simulation";
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

interface Roles {
  readonly leader: SimNode;
  readonly holder: SimNode;
  readonly other: SimNode;
}

/** The lease holder's clock runs 10% slower than the others, which is the most that leases tolerate. */
const SLOW_CLOCK_RATE = 0.9;

function scenario(
  name: string,
  about: string,
  play: (stage: Stage, roles: Roles) => void,
  limits: Scenario["limits"] = {},
): Scenario {
  return {
    name,
    about,
    members: 3,
    limits: { electionTimeoutMs: 500, heartbeatIntervalMs: 50, ...limits },
    play(stage) {
      const [holder] = stage.nodes;
      holder.clock.rate = SLOW_CLOCK_RATE;
      if (stage.servingLeader() === holder) holder.replica!.handOver();
      const leader = stage.servingLeader(stage.others(holder));
      stage.write(leader);
      stage.until("a follower's lease", () => mayRead(holder), 2000);
      stage.run(stage.prng.between(1, 100));
      play(stage, { leader, holder, other: stage.others(leader, holder)[0] });
    },
  };
}

function mayRead(node: SimNode): boolean {
  return node.replica?.mayReadNow("lease", 0) === true;
}

function writeThenRead(stage: Stage, writer: SimNode, reader: SimNode): void {
  stage.write(writer);
  stage.client.readByLease(reader);
}

function isRelease(payload: PeerPayload): boolean {
  return payload.kind === "leaseRequest" && payload.isRelease;
}

export const followerLeaseScenarios: readonly Scenario[] = [
  scenario(
    "holder-unapplied",
    "a holder has stored a write but does not know that it is committed",
    (stage, { leader, holder }) => {
      for (let round = 0; round < 10; round++) writeThenRead(stage, leader, holder);
    },
  ),
  scenario(
    "leader-unapplied",
    "a follower acknowledges a write that the leader has committed but not applied",
    (stage, { leader, other }) => {
      // The leader applies a few records in each round, and stalls between two rounds.
      const appends = Array.from({ length: 100 }, () => stage.client.write(other));
      const { core, machine } = leader.replica!;
      stage.until("a commit", () => core.commitIndex() > machine.appliedIndex);
      stage.run(0.1);
      leader.pause();
      stage.until("the replies", () => appends.every(({ endMs }) => endMs !== Infinity), 100);
      stage.run(0.1);
      stage.client.readByLease(leader);
    },
  ),
  scenario(
    "holder-partitioned",
    "a holder with a slow clock is partitioned",
    (stage, { leader, holder }) => {
      stage.isolate(holder);
      writeThenRead(stage, leader, holder);
    },
    // Use short follower leases. The safety margin only matters for a lease of the full length, and the leader's own lease would
    // cut a longer one short.
    { followerLeaseMsMax: 150 },
  ),
  scenario("holder-paused", "a holder is paused", (stage, { leader, holder }) => {
    holder.pause();
    writeThenRead(stage, leader, holder);
  }),
  ...(
    [
      ["holder-suspended", "a holder's machine is suspended", 0],
      ["holder-set-back", "a holder's machine is suspended, and its wall clock is set back", -5000],
    ] as const
  ).map(([name, title, jumpMs]) =>
    scenario(name, title, (stage, { leader, holder }) => {
      stage.isolate(holder);
      stage.run(5);
      // Timers that fire on waking would notice the suspension, so the read comes before them.
      holder.pause();
      const sinceMs = stage.nowMs;
      stage.write(leader);
      holder.clock.woke(stage.nowMs - sinceMs);
      holder.clock.jump(jumpMs);
      stage.client.readByLease(holder);
    }),
  ),
  scenario(
    "holder-lagging",
    "a holder keeps renewing its lease but receives no entries",
    (stage, { leader, holder }) => {
      stage.network.rule((_from, to, payload) =>
        to === holder.member.id && messageOf(payload)?.kind === "append" ? "drop" : "pass",
      );
      const append = stage.client.write(leader);
      stage.until("a write", () => append.endMs !== Infinity, 500);
      writeThenRead(stage, leader, holder);
    },
  ),
  scenario(
    "holder-behind",
    "a follower gets a lease while it lacks a committed write",
    (stage, { leader, other }) => {
      const dropAppends = (_from: string, to: string, payload: PeerPayload): "drop" | "pass" =>
        to === other.member.id && messageOf(payload)?.kind === "append" ? "drop" : "pass";
      // The follower's first lease request is refused, and it catches up only as far as the second request requires.
      stage.network.rule((from, to, payload) => {
        const isHeld = dropAppends(from, to, payload) === "drop" || payload.kind === "leaseGrant";
        return isHeld && to === other.member.id ? "hold" : "pass";
      });
      writeThenRead(stage, leader, other);
      stage.until("a refusal", () =>
        stage.network.held(() => true).some(({ kind }) => kind === "leaseGrant"),
      );
      stage.network.rule(dropAppends);
      stage.network.release();
      stage.write(leader);
      stage.wait(() => mayRead(other), 200);
      stage.client.readByLease(other);
    },
  ),
  scenario(
    "late-grant",
    "a grant arrives after the holder has sent another request",
    (stage, { leader, holder }) => {
      stage.network.rule((_from, _to, { kind }) => (kind === "leaseGrant" ? "hold" : "pass"));
      stage.until("a held grant", () => stage.network.heldCount > 0);
      stage.network.rule((from, to) => ([from, to].includes(holder.member.id) ? "drop" : "pass"));
      stage.write(leader);
      stage.network.release();
      stage.run(10);
      stage.client.readByLease(holder);
    },
  ),
  scenario(
    "late-release",
    "the release of a stopped process arrives after its successor got a lease",
    (stage, { leader, holder }) => {
      stage.network.rule((_from, _to, payload) => (isRelease(payload) ? "hold" : "pass"));
      holder.replica!.followerLease.stop();
      const [release] = stage.network.held(() => true);
      stage.killProcess(holder);
      holder.start();
      stage.until("another lease", () => mayRead(holder));
      stage.isolate(holder);
      leader.replica!.onPayload(holder.member.id, release, 0);
      writeThenRead(stage, leader, holder);
    },
  ),
  scenario(
    "holder-in-transfer",
    "leadership is transferred while a holder is partitioned",
    (stage, { leader, holder, other }) => {
      stage.isolate(holder);
      leader.replica!.core.transferLeadership(other.member.id);
      writeThenRead(stage, stage.servingLeader([other]), holder);
    },
  ),
  scenario(
    "holder-in-step-down",
    "the leader steps down and is asked to vote by the only node that promised nothing",
    (stage, { leader, holder, other }) => {
      stage.network.rule((from, to, payload) => {
        if (![from, to].includes(other.member.id)) return "pass";
        return messageOf(payload)?.kind === "preVoteRequest" ? "hold" : "drop";
      });
      stage.until("a campaign", () => stage.network.heldCount > 0);
      stage.isolate(holder);
      leader.replica!.core.stepDown();
      stage.network.passAll();
      stage.network.release();
      writeThenRead(stage, stage.servingLeader([leader, other]), holder);
    },
  ),
  scenario(
    "holder-in-change",
    "the voters shrink to one that then restarts, while a holder misses its revocation",
    (stage, { leader, holder, other }) => {
      stage.network.rule((_from, _to, { kind }) => (kind === "leaseGrant" ? "drop" : "pass"));
      const ids = [leader, other, holder].map(({ member }) => member.id);
      const { core } = leader.replica!;
      stage.configure(leader, {
        voters: ids.slice(0, 1),
        votersOutgoing: ids,
        learners: [],
        learnersNext: ids.slice(1),
      });
      stage.until("the change", () => core.commitIndex() === core.lastIndex());
      stage.run(30);
      stage.isolate(holder);
      stage.killProcess(leader);
      leader.start();
      writeThenRead(stage, stage.servingLeader([leader]), holder);
    },
    // The holder becomes a learner, which by default would stop using its lease.
    { leaseReads: true },
  ),
  {
    ...scenario(
      "holder-in-minority",
      "the leader and a holder are partitioned from the quorum, and the revocation is lost",
      (stage, { leader, holder }) => {
        const rest = stage.others(leader, holder);
        stage.isolate(leader, holder);
        stage.network.rule((_from, _to, payload) =>
          payload.kind === "leaseGrant" && payload.durationMs === 0 ? "drop" : "pass",
        );
        for (const node of rest) node.replica!.onDisconnected(leader.member.id);
        writeThenRead(stage, stage.servingLeader(rest), holder);
      },
    ),
    members: 5,
  },
];
