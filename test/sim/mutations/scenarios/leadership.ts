/** Scenarios for lease expiry, stalled disks and voters with corrupt logs. */
import { carryOutRepair, planEmptyLog } from "@ferrite/storage";
import type { SimNode } from "../../world/sim-node.ts";
import { bringsEntries, messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** Waits until the leader holds a lease. */
function holdLease(stage: Stage, leader: SimNode): void {
  stage.until("a lease", () => leader.replica?.mayReadNow("lease", 0) === true, 2000);
}

/** A leader with a lease is paused. Its tick count does not reflect the pause when it resumes. */
const leaseAfterPause: Scenario = {
  name: "lease-after-pause",
  about: "a leader with a lease is paused until its successor has written; it resumes with a read",
  members: 3,
  limits: { leaseReads: true },
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    holdLease(stage, old);
    const rest = stage.others(old);
    old.pause();
    stage.write(stage.servingLeader(rest));
    stage.run(stage.prng.between(1, 200));
    stage.client.readByLease(old);
    old.resume();
  },
};

/** A follower restarts after it has promised not to vote. */
const leaseAfterRestart: Scenario = {
  name: "lease-after-restart",
  about:
    "a follower that promised not to vote during a lease restarts and gets a vote request at once",
  members: 3,
  limits: { leaseReads: true },
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    const [promiser, rival] = stage.others(old);
    // The rival loses contact with the leader and soon campaigns.
    stage.network.cut(old.member.id, rival.member.id);
    stage.network.cut(rival.member.id, old.member.id);
    // Delay the rival's pre-vote request.
    stage.network.rule((from, to, payload) => {
      const asks = from === rival.member.id && to === promiser.member.id;
      return asks && messageOf(payload)?.kind === "preVoteRequest" ? "hold" : "pass";
    });
    const campaigns = (): boolean =>
      rival.replica?.role() === "preCandidate" && stage.network.heldCount > 0;
    if (!stage.wait(campaigns, 2000)) stage.skip();
    holdLease(stage, old);
    if (!campaigns()) stage.skip();
    stage.isolate(old);
    stage.killProcess(promiser);
    promiser.start();
    stage.network.passAll();
    stage.network.release();
    if (!stage.wait(() => rival.replica?.role() === "leader", 60)) return;
    const append = stage.client.write(rival);
    stage.wait(() => append.endMs !== Infinity, 30);
    stage.run(0.1);
    stage.client.readByLease(old);
  },
};

/** The monotonic clock stops while a machine is suspended, so the node's ACL state still looks fresh on waking. */
const usersAfterSleep: Scenario = {
  name: "users-after-sleep",
  about:
    "an isolated follower is suspended for longer than acl-max-staleness-ms, and must then reject all users",
  members: 3,
  limits: { aclMaxStalenessMs: 1000 },
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    const [sleeper] = stage.others(leader);
    const acceptsUsers = (): boolean => sleeper.replica?.access.credentialsRefusal() === null;
    stage.until("the follower's ACL state", acceptsUsers, 2000);
    stage.isolate(sleeper);
    sleeper.pause(true);
    stage.run(stage.prng.between(1100, 5000));
    sleeper.resume();
    if (acceptsUsers())
      stage.problems.push("a node accepts users from its ACL state before a suspension");
  },
};

/** The leader's disk hangs while the rest of the node keeps running. */
const hungDisk: Scenario = {
  name: "hung-disk",
  about: "the leader's disk hangs while its heartbeats continue; another node soon becomes leader",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    old.disk.slowness = 1_000_000;
    stage.client.write(old);
    const next = (): SimNode | undefined =>
      stage.others(old).find((node) => node.replica?.role() === "leader");
    stage.until("electing a leader with a working disk", () => next() !== undefined, 1500);
    stage.write(stage.servingLeader(stage.others(old)));
    stage.kill(old);
    old.disk.slowness = 1;
  },
};

/** The leader's disk hangs, and its TimeoutNow messages are dropped. */
const hungDiskAlone: Scenario = {
  name: "hung-disk-alone",
  about: "the leader's disk hangs and its TimeoutNow is lost; it steps down anyway",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    stage.network.rule((_from, _to, payload) => {
      return messageOf(payload)?.kind === "timeoutNow" ? "drop" : "pass";
    });
    old.disk.slowness = 1_000_000;
    stage.client.write(old);
    stage.until("stepping down", () => old.replica?.role() !== "leader", 2000);
    stage.write(stage.servingLeader(stage.others(old)));
    stage.kill(old);
    old.disk.slowness = 1;
  },
};

/** Applies the repair for a total loss of log and snapshots, which keeps only the vote and the last log position. */
function loseLog({ disk, places }: SimNode): void {
  const damage = { file: places.log.directory, offsetBytes: 0, reason: "all is lost" };
  const plan = planEmptyLog(disk, places, damage);
  if (plan.kept === null) throw new RangeError("the repair must keep the vote");
  carryOutRepair(disk, places, { ...plan, kept: plan.kept });
}

/** A node has lost an entry that it acknowledged, and no other running node has it. */
const damagedVoter: Scenario = {
  name: "damaged-voter",
  about:
    "a follower loses a committed entry with its log, and the only other running node never had that entry",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    stage.run(100);
    const [damaged, third] = stage.others(leader);
    stage.network.rule((_from, to, payload) => {
      return to === third.member.id && bringsEntries(payload) ? "drop" : "pass";
    });
    stage.write(leader);
    stage.kill(leader, damaged);
    stage.network.passAll();
    loseLog(damaged);
    damaged.start();
    const rest = [damaged, third];
    stage.wait(() => rest.some((node) => node.replica?.role() === "leader"), 2000);
    leader.start();
    stage.write(stage.servingLeader());
  },
};

export const leadershipScenarios: readonly Scenario[] = [
  leaseAfterPause,
  leaseAfterRestart,
  usersAfterSleep,
  hungDisk,
  hungDiskAlone,
  damagedVoter,
];
