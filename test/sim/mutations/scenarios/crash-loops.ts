/** Scenarios in which a command crashes every node that applies it, and safe mode recovers the cluster. */
import type { CommandPosition } from "@ferrite/node/simulation";
import type { AppendRecord } from "../../oracle/history.ts";
import type { SimNode } from "../../world/sim-node.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

const SUPERVISOR_MS = 20;
const SUPERVISED_MS_MAX = 30_000;

/** Writes one batch with a command in its middle that crashes the node. The commands before it are acknowledged. */
function poison(stage: Stage, origin: SimNode): AppendRecord {
  stage.write(origin);
  stage.run(100);
  const poisoned = Array.from({ length: 7 }, () => stage.client.write(origin))[4];
  for (const node of stage.nodes) node.crashLoop.poison = poisoned.token;
  stage.expectsStop = (node) => node.crashLoop.hasDied;
  return poisoned;
}

/** Restarts nodes that die, until the condition holds. */
function supervise(stage: Stage, what: string, isDone: () => boolean): void {
  const endMs = stage.nowMs + SUPERVISED_MS_MAX;
  while (!isDone()) {
    if (stage.nowMs > endMs) stage.violated("liveness", `${what} did not happen`);
    stage.run(SUPERVISOR_MS);
    for (const node of stage.nodes.filter(({ crashLoop }) => crashLoop.hasDied)) {
      stage.killProcess(node);
      node.start();
    }
  }
}

/** Waits until so many nodes are in safe mode that the rest have no quorum, and returns one. */
function heldNode(stage: Stage, count = 2): { node: SimNode; place: CommandPosition } {
  const held = (): SimNode[] => stage.nodes.filter(({ crashLoop }) => crashLoop.heldAt !== null);
  supervise(stage, "safe mode", () => held().length >= count);
  const endMs = stage.nowMs + 1000;
  supervise(stage, "a one-second wait", () => stage.nowMs > endMs);
  const [node] = held();
  return { node, place: node.crashLoop.heldAt! };
}

function skip(stage: Stage, node: SimNode, place: CommandPosition): void {
  const refusal = node.crashLoop.safeMode.request("skip", place);
  if (refusal !== null) stage.violated("liveness", `the skip was refused: ${refusal}`);
}

const skipped: Scenario = {
  name: "crash-loop-skipped",
  about:
    "a command is skipped despite power failures during the vote; restarts, an archive and a new member follow",
  members: 3,
  joiners: 1,
  play(stage) {
    const members = stage.nodes.slice(0, 3);
    const first = stage.servingLeader(members);
    // In half of the runs, one member has not even received the entry when it votes.
    const lagging = stage.prng.next() < 0.5 ? stage.others(first)[0].member.id : null;
    let lossRate = 0;
    stage.network.rule((_from, to, { kind }) =>
      (kind === "raft" && to === lagging) || stage.prng.next() < lossRate ? "drop" : "pass",
    );
    const { token } = poison(stage, first);
    const { node, place } = heldNode(stage, lagging === null ? 2 : 1);
    skip(stage, node, place);
    stage.expectsStop = () => false;
    lossRate = 0.3;
    for (let failures = 0; failures < 4; failures++) {
      stage.run(stage.prng.between(1, 300));
      const victim = members[stage.prng.nextUint32() % members.length];
      stage.kill(victim);
      victim.start();
    }
    stage.until("all votes", () =>
      members.every(({ crashLoop }) => crashLoop.safeMode.votes.all.length > 0),
    );
    stage.network.passAll();
    const isPast = ({ replica }: SimNode): boolean =>
      (replica?.machine.appliedIndex ?? 0) > place.index;
    stage.until("the end of safe mode", () => members.every(isPast));
    stage.kill(...members);
    for (const member of members) member.start();
    const leader = stage.servingLeader(members);
    stage.write(leader);
    const { configuration } = leader.replica!.machine;
    stage.configure(leader, { ...configuration, learners: [stage.nodes[3].member.id] });
    stage.until("the new member's replay", () => isPast(stage.nodes[3]));
    const { backups } = leader.replica!.snapshots;
    backups.follow("archive", { hasGone: () => false });
    backups.log("archive", place.index - 1, (archived) => {
      if (archived instanceof Uint8Array && Buffer.from(archived).includes(token)) {
        stage.violated("archive", "the archived log contains the skipped command");
      }
    });
  },
};

const appliedElsewhere: Scenario = {
  name: "crash-loop-applied-elsewhere",
  about:
    "one member acknowledges a command that kills the others, and restarts; the skip is refused",
  members: 3,
  play(stage) {
    const strong = stage.servingLeader();
    strong.crashLoop.isImmune = true;
    const write = poison(stage, strong);
    // The commit index never reaches this node's disk, so after the restart only its progress record shows the command.
    stage.until("the acknowledgement", () => write.outcome === "applied");
    stage.killProcess(strong);
    const isHeld = ({ crashLoop }: SimNode): boolean => crashLoop.heldAt !== null;
    supervise(stage, "safe mode", () => stage.nodes.some(isHeld));
    const node = stage.nodes.find(isHeld)!;
    const place = node.crashLoop.heldAt!;
    const [third] = stage.others(strong, node);
    for (const each of stage.nodes) each.crashLoop.isImmune = true;
    if (node.crashLoop.safeMode.request("skip", place) === null) {
      stage.violated("safe mode", "a vote began while a member was down");
    }
    stage.network.rule((_from, _to, { kind }) => (kind === "raft" ? "drop" : "pass"));
    strong.start();
    stage.run(1000);
    node.crashLoop.safeMode.request("skip", place);
    stage.until("the automatic retry", () => node.isUp && third.isUp, 15_000);
  },
};

const retriedDuringVote: Scenario = {
  name: "crash-loop-retried-during-vote",
  about: "one member retries a command successfully while another begins a vote to skip it",
  members: 3,
  play(stage) {
    poison(stage, stage.servingLeader());
    const { node, place } = heldNode(stage);
    const other = stage.others(node).find(({ crashLoop }) => crashLoop.heldAt !== null)!;
    stage.isolate(other);
    skip(stage, node, place);
    for (const each of stage.nodes) each.crashLoop.isImmune = true;
    other.crashLoop.safeMode.request("retry", place);
    stage.run(stage.prng.between(500, 2000));
    stage.heal();
    stage.until("the end of safe mode", () => stage.nodes.every(({ isUp }) => isUp), 15_000);
  },
};

export const crashLoopScenarios: readonly Scenario[] = [
  skipped,
  appliedElsewhere,
  retriedDuringVote,
];
