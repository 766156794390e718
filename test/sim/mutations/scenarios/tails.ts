/** Scenarios for the uncommitted log tail of a deposed leader. */
import type { PeerPayload } from "@ferrite/node/simulation";
import type { SimNode } from "../../world/sim-node.ts";
import { bringsEntries, messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** Disables batching, so that each write is one entry. */
const ENTRY_PER_WRITE = { gatherMsMax: 0 };

/** Transfers leadership to the target once it has caught up. */
function handTo(stage: Stage, target: SimNode): void {
  stage.servingLeader();
  stage.until("a transfer", () => {
    const leader = stage.nodes.find((node) => node.replica?.role() === "leader");
    if (leader !== undefined && leader !== target) {
      leader.replica!.core.transferLeadership(target.member.id);
    }
    return target.replica?.role() === "leader";
  });
  stage.servingLeader([target]);
}

/**
 * Gives the first leader and one follower a tail that the other three nodes lack, and partitions the two. Returns the
 * leader that the other three elect.
 */
function growTail(
  stage: Stage,
  first: SimNode,
  follower: SimNode,
  hold: (from: string, payload: PeerPayload) => boolean = () => false,
): SimNode {
  const rest = stage.others(first, follower);
  stage.write(first);
  stage.network.rule((from, to, payload) => {
    if (rest.some(({ member }) => member.id === to) && bringsEntries(payload)) return "drop";
    return hold(from, payload) ? "hold" : "pass";
  });
  for (let count = 0; count < 6; count++) {
    stage.client.write(first);
    stage.run(3);
  }
  stage.until("entries at one follower", () => {
    return follower.replica!.core.status().durableIndex === first.replica!.core.lastIndex();
  });
  stage.isolate(first, follower);
  stage.network.passAll();
  return stage.servingLeader(rest);
}

/** An acknowledgement of entries that were later overwritten arrives when the same node leads a later term. */
const lateAcknowledgement: Scenario = {
  name: "late-acknowledgement",
  about:
    "acknowledgements are delayed until their receiver leads a later term and the entries are overwritten",
  members: 5,
  limits: ENTRY_PER_WRITE,
  play(stage) {
    const first = stage.servingLeader();
    const [follower, helper, ...others] = stage.others(first);
    const next = growTail(stage, first, follower, (from, payload) => {
      const message = messageOf(payload);
      return from === follower.member.id && message?.kind === "appendResponse" && message.success;
    });
    stage.heal();
    stage.write(next);
    handTo(stage, first);
    // New writes reach only one other node, but the late acknowledgements suggest a quorum.
    stage.network.rule((_from, to, payload) => {
      return to !== helper.member.id && bringsEntries(payload) ? "drop" : "pass";
    });
    for (let count = 0; count < 6; count++) {
      stage.client.write(first);
      stage.run(3);
    }
    stage.network.release();
    stage.run(10);
    stage.kill(first, helper);
    stage.network.passAll();
    stage.write(stage.servingLeader([follower, ...others]));
  },
};

/** Truncated entries must not count as durable when the node later leads. */
const countsWhatIsCut: Scenario = {
  name: "counts-what-is-cut",
  about:
    "a node whose durable tail was overwritten leads with a slow disk; the old tail must not count as durable",
  members: 5,
  limits: ENTRY_PER_WRITE,
  play(stage) {
    const first = stage.servingLeader();
    const [follower] = stage.others(first);
    const next = growTail(stage, first, follower);
    stage.kill(first);
    stage.network.heal();
    const lastIndexOf = (node: SimNode): number => node.replica!.core.lastIndex();
    stage.until("overwriting the tail", () => lastIndexOf(follower) === lastIndexOf(next));
    stage.run(30);
    handTo(stage, follower);
    // The new leader's disk is slow, and only two of the five nodes receive its entries.
    follower.disk.slowness = 100_000;
    const [helper, other] = stage.others(first, follower, next);
    stage.network.rule((_from, to, payload) => {
      const gets = to === helper.member.id || to === other.member.id;
      return !gets && bringsEntries(payload) ? "drop" : "pass";
    });
    stage.client.write(follower);
    stage.run(40);
    stage.kill(follower, helper, other);
    follower.disk.slowness = 1;
    stage.network.passAll();
    first.start();
    follower.start();
    stage.write(stage.servingLeader([first, follower, next]));
  },
};

/** A follower must not commit past the prefix that is known to match the new leader's log. */
const tailOfTheDeposed: Scenario = {
  name: "tail-of-the-deposed",
  about:
    "a follower has a deposed leader's tail while the new leader's commit index passes their common prefix",
  members: 5,
  limits: { ...ENTRY_PER_WRITE, appendBytesMax: 1 },
  play(stage) {
    const first = stage.servingLeader();
    const [follower, ...rest] = stage.others(first);
    stage.run(60);
    const write = (count: number): void => {
      for (let written = 0; written < count; written++) {
        stage.client.write(first);
        stage.run(4);
      }
    };
    // First write entries that all nodes receive but none acknowledges, then entries that only one follower receives.
    stage.network.rule((_from, _to, payload) => {
      return messageOf(payload)?.kind === "appendResponse" ? "drop" : "pass";
    });
    write(3);
    stage.network.rule((_from, to, payload) => {
      if (messageOf(payload)?.kind === "appendResponse") return "drop";
      return to !== follower.member.id && bringsEntries(payload) ? "drop" : "pass";
    });
    write(4);
    stage.kill(first);
    stage.isolate(follower);
    stage.network.passAll();
    const next = stage.servingLeader(rest);
    for (let count = 0; count < 6; count++) stage.write(next);
    stage.heal();
    stage.run(200);
    stage.write(stage.servingLeader());
  },
};

/** A later leader's first append falls inside a deposed leader's long tail. */
const longTail: Scenario = {
  name: "long-tail",
  about: "the first append of a leader two terms later falls inside a deposed leader's long tail",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    stage.write(old);
    stage.isolate(old);
    for (let count = 0; count < 12; count++) {
      stage.client.write(old);
      stage.run(3);
    }
    const next = stage.servingLeader(stage.others(old));
    stage.write(next);
    const [third] = stage.others(old, next);
    stage.kill(next);
    next.start();
    stage.servingLeader([next, third]);
    stage.network.heal();
    stage.run(300);
    stage.write(stage.servingLeader());
  },
};

export const tailScenarios: readonly Scenario[] = [
  lateAcknowledgement,
  countsWhatIsCut,
  tailOfTheDeposed,
  longTail,
];
