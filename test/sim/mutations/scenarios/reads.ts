/** Scenarios for reads during a leader change, with timings that random clients rarely hit. */
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** A leader that does not know it is deposed gets a read, after its successor has acknowledged a write. */
const deposedLeader: Scenario = {
  name: "deposed-leader",
  about:
    "leadership is transferred, and the old leader, unaware of it, gets a read of a changed value",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    stage.until("catching up", () => stage.nodes.every((node) => isCaughtUp(node, old)));
    const rest = stage.others(old);
    let reported = false;
    stage.network.rule((from, to, payload) => {
      if (messageOf(payload)?.kind === "timeoutNow") reported = true;
      return reported && to === old.member.id && from !== to ? "hold" : "pass";
    });
    old.replica!.handOver();
    const next = stage.servingLeader(rest);
    stage.write(next);
    const read = stage.client.read(old);
    stage.run(stage.prng.between(1, 20));
    stage.network.passAll();
    stage.network.release();
    stage.until("the read's end", () => read.outcome !== null, 15_000);
  },
};

function isCaughtUp(
  node: { facts(): { readonly appliedIndex: number } | null },
  leader: { facts(): { readonly lastIndex: number } | null },
): boolean {
  return node.facts()?.appliedIndex === leader.facts()?.lastIndex;
}

/** Returns a successor that does not know that the last acknowledged write is committed. */
export function electUnsureLeader(stage: Stage, old: SimNode): SimNode {
  const rest = stage.others(old);
  // No follower learns that the last write is committed.
  stage.network.rule((from, _to, payload) => {
    const message = messageOf(payload);
    if (from !== old.member.id || message === null) return "pass";
    if (message.kind === "heartbeat") return "drop";
    return message.kind === "append" && message.entries.length === 0 ? "drop" : "pass";
  });
  stage.write(old);
  stage.kill(old);
  // The new leader gets responses to its heartbeats, but not to its appends.
  stage.network.rule((_from, _to, payload) => {
    return messageOf(payload)?.kind === "appendResponse" ? "drop" : "pass";
  });
  return stage.leader(rest);
}

/** A new leader has an acknowledged entry and does not know yet that it is committed. */
const unsureLeader: Scenario = {
  name: "unsure-leader",
  about: "a new leader whose no-op is not committed yet gets a read of an acknowledged value",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    stage.run(100);
    const next = electUnsureLeader(stage, old);
    const read = stage.client.read(next);
    stage.run(100);
    stage.network.passAll();
    stage.until("the read's end", () => read.outcome !== null, 15_000);
  },
};

/** A follower gets ReadIndex responses, but not the entries up to that index. */
const followerBehind: Scenario = {
  name: "follower-behind",
  about:
    "a follower whose appends are dropped gets a read of a value that was acknowledged elsewhere",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    const [follower] = stage.others(leader);
    stage.write(leader);
    stage.until("catching up", () => isCaughtUp(follower, leader));
    stage.network.rule((_from, to, payload) => {
      const lost = to === follower.member.id && messageOf(payload)?.kind === "append";
      return lost ? "drop" : "pass";
    });
    stage.write(leader);
    const read = stage.client.read(follower);
    stage.run(stage.prng.between(20, 100));
    stage.network.passAll();
    stage.until("the read's end", () => read.outcome !== null, 15_000);
  },
};

/** A ReadIndex response for a dead process reaches the restarted node. */
const answerToTheDead: Scenario = {
  name: "answer-to-the-dead",
  about: "ReadIndex responses are delayed until the node that requested them has restarted",
  members: 3,
  play(stage) {
    const asker = stage.nodes[stage.prng.between(0, 3)];
    stage.network.rule((_from, to, payload) => {
      const late = to === asker.member.id && messageOf(payload)?.kind === "readIndexResponse";
      return late ? "hold" : "pass";
    });
    const leader = stage.servingLeader();
    if (leader === asker) return;
    stage.write(leader);
    stage.until("catching up", () => isCaughtUp(asker, leader));
    stage.until("a held confirmation", () => stage.network.heldCount > 0);
    stage.killProcess(asker);
    stage.write(leader);
    stage.network.rule((_from, to, payload) => {
      const message = messageOf(payload);
      const lost = to === asker.member.id && message?.kind === "append";
      const answer = to === asker.member.id && message?.kind === "readIndexResponse";
      return lost || answer ? "drop" : "pass";
    });
    asker.start();
    const read = stage.client.read(asker);
    stage.until("a leader", () => asker.replica!.core.leader() !== null);
    stage.run(30);
    stage.network.release();
    stage.run(30);
    stage.network.passAll();
    stage.until("the read's end", () => read.outcome !== null, 15_000);
  },
};

export const readScenarios: readonly Scenario[] = [
  deposedLeader,
  unsureLeader,
  followerBehind,
  answerToTheDead,
];
