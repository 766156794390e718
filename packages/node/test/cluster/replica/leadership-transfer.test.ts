/**
 * Tests leadership transfers and step-downs, which can be requested at any node (R51). A transfer delays writes, but never fails
 * them.
 */
import { describe, expect, it } from "vitest";
import {
  QUESTIONS_MAX,
  type LeadershipOutcome,
} from "../../../src/cluster/replica/members/transfer-requests.ts";
import type { LeadershipOperation } from "../../../src/cluster/replica/transport.ts";
import { TestCluster, type Pending, type TestNode } from "./cluster.ts";

const TRANSFER: LeadershipOperation = { kind: "transfer", target: null };
const CANCEL: LeadershipOperation = { kind: "cancel" };

function ask(
  cluster: TestCluster,
  node: TestNode,
  operation: LeadershipOperation,
  options: { until?: "accepted" | "moved"; timeoutMs?: number } = {},
): Pending<LeadershipOutcome> {
  const pending: Pending<LeadershipOutcome> = { outcome: null, endedAtMs: 0 };
  const { until = "moved", timeoutMs = 5000 } = options;
  node.replica.leadership.ask(operation, { until, timeoutMs }, (outcome) => {
    if (pending.outcome !== null) cluster.failures.push("answered twice");
    pending.outcome = outcome;
    pending.endedAtMs = cluster.nowMs;
  });
  return pending;
}

function outcomeOf(
  cluster: TestCluster,
  pending: Pending<LeadershipOutcome>,
): LeadershipOutcome | null {
  cluster.runUntil("an answer", () => pending.outcome !== null);
  return pending.outcome;
}

function settled(size = 3): { cluster: TestCluster; leader: TestNode; followers: TestNode[] } {
  const cluster = new TestCluster(size);
  cluster.settle();
  return { cluster, leader: cluster.leader(), followers: cluster.followers() };
}

describe("a transfer of leadership", () => {
  it.each(["the leader", "the target", "another follower"])("can be requested at %s", (where) => {
    const { cluster, leader, followers } = settled();
    const [target, other] = followers;
    const asked = { "the leader": leader, "the target": target }[where] ?? other;
    const pending = ask(cluster, asked, { kind: "transfer", target: target.id });
    expect(outcomeOf(cluster, pending)).toBe("accepted");
    expect(cluster.leader()).toBe(target);
    expect(leader.replica.leadership.isHandingOver()).toBe(false);
  });

  it("delays writes on all nodes until it is complete, and fails none of them (R51)", () => {
    const { cluster, leader, followers } = settled();
    const writes: Pending<string>[] = [];
    const started = cluster.nowMs;
    const write = (): void => {
      for (const node of cluster.nodes) {
        writes.push(node.write(0, "SET", `k${writes.length}`, "v".repeat(2000)));
      }
      if (cluster.nowMs < started + 300) cluster.after(1, write);
    };
    write();
    cluster.run(50);
    const pending = ask(cluster, followers[0], { kind: "transfer", target: followers[1].id });
    expect(outcomeOf(cluster, pending)).toBe("accepted");
    expect(pending.endedAtMs - started).toBeLessThan(250);
    cluster.runUntil("all writes are answered", () =>
      writes.every(({ outcome }) => outcome !== null),
    );
    expect(new Set(writes.map(({ outcome }) => outcome))).toEqual(new Set(["+OK\r\n"]));
    expect(cluster.leader()).not.toBe(leader);
    // This check limits how long the transfer may have delayed the last write.
    expect(Math.max(...writes.map(({ endedAtMs }) => endedAtMs)) - started).toBeLessThan(600);
  });

  it("goes to the most up-to-date voter if no target is given", () => {
    const { cluster, leader, followers } = settled();
    const [behind, ahead] = followers;
    cluster.cut(leader, behind);
    leader.write(0, "SET", "a", "1");
    cluster.run(20);
    const pending = ask(cluster, ahead, TRANSFER);
    cluster.run(20);
    cluster.heal();
    expect(outcomeOf(cluster, pending)).toBe("accepted");
    expect(cluster.leader()).toBe(ahead);
  });

  it("is refused if the target is down or unknown, or if the cluster has only one node", () => {
    const { cluster, followers } = settled();
    followers[1].kill();
    cluster.run(1000);
    const gone = ask(cluster, followers[0], { kind: "transfer", target: followers[1].id });
    expect(outcomeOf(cluster, gone)).toBe("nobody");
    const stranger = "00000000-0000-4000-8000-0000000000ff";
    const unknown = ask(cluster, followers[0], { kind: "transfer", target: stranger });
    expect(outcomeOf(cluster, unknown)).toBe("nobody");
    const alone = new TestCluster(1);
    alone.settle();
    expect(outcomeOf(alone, ask(alone, alone.leader(), TRANSFER))).toBe("nobody");
  });

  it("is retried until its timeout if the target never receives TimeoutNow, and fails no write meanwhile", () => {
    const { cluster, leader, followers } = settled();
    let reported = 0;
    cluster.drops = (_from, _to, payload) => {
      const isCall = payload.kind === "raft" && payload.message.kind === "timeoutNow";
      if (isCall) reported++;
      return isCall;
    };
    const pending = ask(cluster, followers[0], TRANSFER, { timeoutMs: 3000 });
    const writes: Pending<string>[] = [];
    for (let i = 0; i < 30; i++) {
      writes.push(followers[1].write(0, "INCR", "n"));
      cluster.run(100);
    }
    expect(outcomeOf(cluster, pending)).toBe("stays");
    expect(reported).toBeGreaterThan(2);
    expect(cluster.leader()).toBe(leader);
    cluster.runUntil("all are answered", () => writes.every(({ outcome }) => outcome !== null));
    expect(writes.map(({ outcome }) => outcome)).toEqual(
      Array.from({ length: 30 }, (_, i) => `:${i + 1}\r\n`),
    );
    cluster.run(1000);
    expect(leader.replica.leadership.isHandingOver()).toBe(false);
  });

  it("is refused while another transfer is under way, and can be cancelled", () => {
    const { cluster, leader, followers } = settled();
    cluster.drops = (_from, _to, payload) =>
      payload.kind === "raft" && payload.message.kind === "timeoutNow";
    const first = ask(cluster, followers[0], TRANSFER, { until: "accepted" });
    expect(outcomeOf(cluster, first)).toBe("accepted");
    expect(leader.replica.leadership.isHandingOver()).toBe(true);
    expect(outcomeOf(cluster, ask(cluster, followers[1], TRANSFER))).toBe("underWay");
    expect(outcomeOf(cluster, ask(cluster, followers[1], CANCEL, { until: "accepted" }))).toBe(
      "accepted",
    );
    expect(leader.replica.leadership.isHandingOver()).toBe(false);
    expect(outcomeOf(cluster, ask(cluster, leader, CANCEL, { until: "accepted" }))).toBe("nothing");
    expect(leader.write(0, "SET", "a", "1").outcome).toBeNull();
    cluster.run(100);
    expect(cluster.leader()).toBe(leader);
  });

  it("completes even if the leader's response is lost", () => {
    const { cluster, leader, followers } = settled();
    let answers = 0;
    cluster.drops = (_from, _to, payload) => payload.kind === "leadershipAnswer" && ++answers === 1;
    const pending = ask(cluster, followers[0], { kind: "transfer", target: followers[1].id });
    expect(outcomeOf(cluster, pending)).not.toBeNull();
    expect(cluster.leader()).not.toBe(leader);
  });

  it("times out if there is no leader", () => {
    const { cluster, leader, followers } = settled();
    leader.kill();
    followers[0].kill();
    cluster.run(2000);
    const pending = ask(cluster, followers[1], TRANSFER, { timeoutMs: 1000 });
    expect(outcomeOf(cluster, pending)).toBe("timeout");
  });

  it("fails with a timeout at once if QUESTIONS_MAX requests are already pending, or if the node stops", () => {
    const { cluster, leader, followers } = settled();
    leader.kill();
    followers[0].kill();
    cluster.run(2000);
    const pending = Array.from({ length: QUESTIONS_MAX }, () =>
      ask(cluster, followers[1], TRANSFER, { timeoutMs: 60_000 }),
    );
    expect(pending.every(({ outcome }) => outcome === null)).toBe(true);
    expect(ask(cluster, followers[1], TRANSFER).outcome).toBe("timeout");
    followers[1].replica.stop();
    expect(pending.every(({ outcome }) => outcome === "timeout")).toBe(true);
  });
});

it("a leader that is asked to step down does so at once, and another node is elected", () => {
  const { cluster, leader, followers } = settled();
  const { term } = leader.replica.core.status();
  const pending = ask(cluster, followers[0], { kind: "stepDown" }, { until: "accepted" });
  expect(outcomeOf(cluster, pending)).toBe("accepted");
  expect(leader.replica.role()).not.toBe("leader");
  cluster.runUntil("another leader", () => cluster.leader().replica.core.term() > term);
});

it("leadership moves to the member of the highest priority, and stays there", () => {
  const { cluster, leader, followers } = settled();
  const target = followers[1];
  const name = `node${target.id.slice(-1)}`;
  leader.replica.members.propose({ write: "priority", name, priority: 90 }, null, () => undefined);
  cluster.runUntil("the preferred one leads", () => target.replica.role() === "leader");
  cluster.run(20_000);
  expect(cluster.leader()).toBe(target);
});
