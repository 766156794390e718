/** Scenarios for state comparison (R32), with and without a bit flip in a node's memory. */
import type { SimNode } from "../../world/sim-node.ts";
import { invite, readyToChange } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import { lagBehind } from "./snapshots.ts";
import { STAGE_KEY } from "./stage-client.ts";
import type { Stage } from "./stage.ts";

type Verdict = NonNullable<NonNullable<SimNode["replica"]>["checks"]["verdict"]>;

/** Longer than a state check waits for an unresponsive node. */
const VERDICT_WITHIN_MS = 70_000;

/** Writes some data and waits until all nodes have applied it. */
function fill(stage: Stage): void {
  readyToChange(stage);
  for (let count = 0; count < 3; count++) stage.write(stage.servingLeader());
  stage.until("catching up", () => {
    const ends = stage.nodes.map(({ replica }) => replica?.machine.appliedIndex);
    return new Set(ends).size === 1 && stage.leader().replica!.core.lastIndex() === ends[0];
  });
}

/** Corrupts the node's memory only. Its disk and the other nodes stay correct. */
function flipBit(node: SimNode): void {
  const { keyspace } = node.replica!.machine;
  const key = Buffer.from(STAGE_KEY);
  const ref = keyspace.find(key, 0, key.length, 0);
  keyspace.valueBuffer(ref)[keyspace.valueStart(ref)] ^= 1;
}

/** Allows only these nodes to stop, once each. The returned set collects the nodes that have stopped. */
function onlyTheseStop(stage: Stage, wrong: readonly SimNode[]): ReadonlySet<SimNode> {
  const stopped = new Set<SimNode>();
  stage.expectsStop = (node, error) => {
    if ((error as { code?: unknown }).code !== "STATE_DIVERGED") return false;
    const { name } = node.member;
    if (!wrong.includes(node)) stage.violated("states", `${name} stopped with a correct state`);
    if (stopped.has(node)) stage.violated("states", `${name} stopped on an old process's hash`);
    stopped.add(node);
    return true;
  };
  return stopped;
}

/** Starts a comparison. The returned object receives the verdict. */
function begin(node: SimNode): { verdict: Verdict | string | null } {
  const asked: { verdict: Verdict | string | null } = { verdict: null };
  node.replica!.checks.check((verdict) => (asked.verdict = verdict));
  return asked;
}

function compare(stage: Stage, node: SimNode): Verdict {
  const asked = begin(node);
  stage.until("a verdict", () => asked.verdict !== null, VERDICT_WITHIN_MS);
  const { verdict } = asked;
  return typeof verdict === "string" ? stage.violated("states", verdict) : verdict!;
}

function expectOutcome(stage: Stage, verdict: Verdict, outcome: Verdict["outcome"]): void {
  if (verdict.outcome === outcome) return;
  stage.violated("states", `the verdict is ${verdict.outcome} and should be ${outcome}`);
}

/** Restarts the nodes, which rebuilds their memory from disk. */
function restartNodes(stage: Stage, ...nodes: readonly SimNode[]): void {
  stage.killProcess(...nodes);
  for (const node of nodes) node.start();
  stage.until("catching up", () => nodes.every(({ replica }) => replica?.service.isCaughtUp));
}

function isAlarmed(stage: Stage, about: SimNode): boolean {
  const leader = stage.nodes.find((node) => node.replica?.role() === "leader");
  const alarms = leader?.replica?.machine.members.alarms() ?? [];
  return alarms.some(({ kind, nodeId }) => kind === "state" && nodeId === about.member.id);
}

/** Corrupts one node, and checks that only this node stops, that an alarm is raised, and that a restart clears it. */
function differs(stage: Stage, wrong: SimNode): void {
  const right = stage.others(wrong);
  const stopped = onlyTheseStop(stage, [wrong]);
  flipBit(wrong);
  begin(right[0]);
  const hasSeenMismatch = (node: SimNode): boolean => {
    const members = node.replica!.checks.verdict?.members ?? [];
    return members.some(({ id, state }) => id === wrong.member.id && state === "different");
  };
  stage.until("a verdict", () => right.every(hasSeenMismatch));
  stage.wait(() => stopped.has(wrong), 500);
  const read = stage.client.read(wrong);
  stage.wait(() => read.outcome !== null, 500);
  if (Array.isArray(read.outcome)) {
    stage.violated("states", "a node keeps serving although it knows that its state has diverged");
  }
  stage.killProcess(wrong);
  stage.write(stage.servingLeader(right));
  stage.until("an alarm", () => isAlarmed(stage, wrong));
  // The restart replays the check and the old process's report, which must not count against the new process.
  restartNodes(stage, wrong);
  stage.run(1000);
  expectOutcome(stage, compare(stage, wrong), "equal");
  stage.until("the end of the alarm", () => !isAlarmed(stage, wrong));
}

const aFollowerDiffers: Scenario = {
  name: "a-follower-differs",
  about: "a bit flips in a follower's memory; states are compared, and the follower restarts",
  members: 3,
  play(stage) {
    fill(stage);
    differs(stage, stage.others(stage.servingLeader())[0]);
  },
};

const theLeaderDiffers: Scenario = {
  name: "the-leader-differs",
  about: "a bit flips in the leader's memory; states are compared, and another node becomes leader",
  members: 3,
  play(stage) {
    fill(stage);
    differs(stage, stage.servingLeader());
  },
};

const aSilentNode: Scenario = {
  name: "a-silent-node",
  about: "the node with corrupt memory is unreachable while states are compared",
  members: 3,
  play(stage) {
    fill(stage);
    const leader = stage.servingLeader();
    const [silent] = stage.others(leader);
    const stopped = onlyTheseStop(stage, [silent]);
    flipBit(silent);
    stage.isolate(silent);
    const verdict = compare(stage, leader);
    expectOutcome(stage, verdict, "incomplete");
    const states = verdict.members.filter(({ id }) => id === silent.member.id);
    if (states[0]?.state !== "unknown")
      stage.violated("states", "a missing report counts as a reply");
    // A late report still counts.
    stage.heal();
    stage.until("a late verdict", () => stopped.has(silent));
    restartNodes(stage, silent);
  },
};

const twoDifferAlike: Scenario = {
  name: "two-of-five-differ-alike",
  about: "two of five nodes have the same memory corruption, and two correct nodes report late",
  members: 5,
  play(stage) {
    fill(stage);
    const leader = stage.servingLeader();
    const [first, second, ...late] = stage.others(leader);
    const stopped = onlyTheseStop(stage, [first, second]);
    flipBit(first);
    flipBit(second);
    stage.isolate(...late);
    begin(leader);
    stage.until("three reports", () => {
      const members = leader.replica!.checks.verdict?.members ?? [];
      return members.filter(({ report }) => report !== null).length === 3;
    });
    stage.run(300);
    stage.heal();
    stage.until("a verdict", () => stopped.size === 2);
    restartNodes(stage, first, second);
  },
};

const halfDiffer: Scenario = {
  name: "half-of-them-differ",
  about: "two of four nodes have the same memory corruption, so no state has a majority",
  members: 4,
  play(stage) {
    fill(stage);
    onlyTheseStop(stage, []);
    const leader = stage.servingLeader();
    const [first, second, third] = stage.others(leader);
    flipBit(first);
    flipBit(second);
    expectOutcome(stage, compare(stage, third), "undecided");
    stage.run(500);
    restartNodes(stage, first, second);
    expectOutcome(stage, compare(stage, stage.servingLeader()), "equal");
  },
};

const twoAreBusy: Scenario = {
  name: "two-are-busy",
  about:
    "two of three nodes are taking snapshots during a comparison, and cannot hash their states",
  members: 3,
  play(stage) {
    fill(stage);
    onlyTheseStop(stage, []);
    const leader = stage.servingLeader();
    // Keep a snapshot's iteration over the keys open, to imitate a long-running snapshot of a large keyspace.
    const walks = stage.others(leader).map(({ replica }) => {
      return replica!.machine.keyspace.beginSnapshot();
    });
    const verdict = compare(stage, leader);
    for (const walk of walks) walk.cancel();
    expectOutcome(stage, verdict, "incomplete");
    expectOutcome(stage, compare(stage, leader), "equal");
  },
};

const comparedUnderLoad: Scenario = {
  name: "compared-under-load",
  about: "equal states are compared repeatedly while all nodes write",
  members: 3,
  play(stage) {
    fill(stage);
    onlyTheseStop(stage, []);
    for (let round = 0; round < 12; round++) {
      for (const node of stage.nodes) stage.client.write(node);
      begin(stage.prng.pick(stage.nodes));
      for (const node of stage.nodes) stage.client.write(node);
      stage.run(stage.prng.next() * 8);
    }
    stage.until("the pending replies", () => stage.client.isIdle);
    expectOutcome(stage, compare(stage, stage.servingLeader()), "equal");
  },
};

const restoredAndCompared: Scenario = {
  name: "restored-and-compared",
  about: "a member is invited; a node that learns of it from a snapshot compares its state",
  members: 3,
  play(stage) {
    readyToChange(stage);
    onlyTheseStop(stage, []);
    invite(stage, "node9");
    const { leader, follower } = lagBehind(stage);
    stage.heal();
    stage.until("a snapshot's arrival", () => {
      return follower.replica?.machine.appliedIndex === leader.replica?.core.lastIndex();
    });
    if (follower.replica!.snapshots.latestIndex === 0) stage.skip();
    expectOutcome(stage, compare(stage, stage.servingLeader()), "equal");
  },
};

export const stateScenarios: readonly Scenario[] = [
  aFollowerDiffers,
  theLeaderDiffers,
  aSilentNode,
  twoDifferAlike,
  halfDiffer,
  twoAreBusy,
  comparedUnderLoad,
  restoredAndCompared,
];
