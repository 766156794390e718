/**
 * Scenarios in which segments (the files of values that tiering has moved to disk) are corrupt, lost, unreadable or cannot be
 * written.
 */
import { forgetLog } from "../../tiering/step-crashes.ts";
import { keyRange, TIERED, TieredData } from "../../tiering/tiered-data.ts";
import type { SimNode } from "../../world/sim-node.ts";
import {
  damageSegment,
  failSegments,
  healSegments,
  SEGMENT_DAMAGES,
} from "../../world/tiering/segment-faults.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

const WITHOUT_KEYS = ["EVAL", "return redis.call(unpack(ARGV))", "0"];

/** Writes enough data that every node has several segments. */
function fill(stage: Stage): {
  data: TieredData;
  leader: SimNode;
  follower: SimNode;
  third: SimNode;
} {
  const data = new TieredData(stage);
  const leader = stage.servingLeader();
  const [follower, third] = stage.others(leader);
  data.set(leader, keyRange(0, 48));
  data.rest();
  return { data, leader, follower, third };
}

function expectErrors(stage: Stage, code: string, errors: readonly string[]): void {
  if (errors.length === 0 || errors.some((text) => !text.startsWith(code)))
    stage.violated(code, `the errors are ${JSON.stringify(errors)}`);
}

const segmentsDamaged: Scenario = {
  ...TIERED,
  name: "segments-damaged",
  about:
    "a follower's segments are corrupt, truncated or lost, and the peer that it asks first has corrupt copies",
  play(stage) {
    const { data, leader, follower, third } = fill(stage);
    for (const [at, segment] of leader.cold.tier.segments().entries()) {
      damageSegment(follower, segment, SEGMENT_DAMAGES[at % SEGMENT_DAMAGES.length], stage.prng);
      damageSegment(third, segment, "corrupted", stage.prng);
    }
    data.read(follower);
    data.rest();
    for (const segment of leader.cold.tier.segments()) {
      const isRepaired = stage.tiering!.watch.isIntact(follower, segment);
      if (!isRepaired) stage.violated("repairs are right", `segment ${segment.id}`);
    }
    data.verify();
  },
};

const segmentLost: Scenario = {
  ...TIERED,
  name: "segment-lost",
  about: "no node has a copy of a segment: its keys get IOERR until DEL or SET replaces them",
  play(stage) {
    const { data, leader, follower } = fill(stage);
    const [segment, ...intact] = leader.cold.tier.segments();
    const [first, ...rest] = data.keysIn(leader, segment);
    for (const node of stage.nodes) {
      data.snapshot(node);
      damageSegment(node, segment, "lost", stage.prng);
    }
    stage.kill(...stage.nodes);
    stage.start();
    stage.write(stage.servingLeader());
    for (const node of stage.nodes) {
      const [reply] = data.ask(node, ["MGET", first]);
      expectErrors(stage, "IOERR", reply.kind === "error" ? [reply.text] : []);
      expectErrors(stage, "IOERR", data.append(node, first));
      data.read(
        node,
        intact.flatMap((other) => data.keysIn(node, other)),
      );
    }
    const errors = [...data.delete(follower, [first]), ...data.set(follower, rest)];
    if (errors.length > 0) stage.violated("lost values can be replaced", errors[0]);
    data.verify();
  },
};

const segmentInScript: Scenario = {
  ...TIERED,
  name: "segment-in-script",
  about:
    "a script reads an undeclared key whose segment is corrupt on a follower, which undoes the script, repairs the value and runs it again",
  expectsDiskFaults: true,
  play(stage) {
    const { data, leader, follower } = fill(stage);
    data.snapshot(follower);
    const [segment] = leader.cold.tier.segments();
    damageSegment(follower, segment, "corrupted", stage.prng);
    for (const key of data.keysIn(leader, segment).slice(1)) data.append(leader, key, WITHOUT_KEYS);
    if (stage.wait(() => stage.situations.has("node stops with OWN_DISK"), 1000))
      stage.violated("a script runs again after a repair", "the follower has stopped");
    data.verify();
  },
};

const segmentsWithoutSpace: Scenario = {
  ...TIERED,
  name: "segments-without-space",
  about: "no node can write segments: writes get NOSPACE, reads go on, and nothing is lost",
  expectsDiskFaults: true,
  play(stage) {
    const { data, leader } = fill(stage);
    for (const node of stage.nodes) failSegments(node, "write", "ENOSPC");
    const errors = data.set(leader, keyRange(48, 70));
    expectErrors(stage, "NOSPACE", errors.slice(-1));
    leader.replica!.snapshots.takeNow();
    stage.run(300);
    data.read(stage.servingLeader());
    for (const node of stage.nodes) healSegments(node);
    stage.run(500);
    data.rest();
    for (const node of stage.nodes) data.snapshot(node);
    stage.kill(...stage.nodes);
    data.verify();
  },
};

const coldValuesModified: Scenario = {
  ...TIERED,
  name: "cold-values-modified",
  about: "cold values are modified and overwritten, and all nodes restart",
  play(stage) {
    const { data, leader } = fill(stage);
    for (const key of keyRange(0, 48)) {
      if (stage.prng.chance(0.5)) data.edit(leader, key);
      else data.set(leader, [key]);
    }
    data.read(leader);
    stage.kill(...stage.nodes);
    data.verify();
  },
};

/** With this many keys, taking a snapshot spans several rounds of the replica's loop. */
const SMALL_KEYS = 3000;

const spillDuringSnapshot: Scenario = {
  ...TIERED,
  name: "spill-during-snapshot",
  about: "values move to disk while a snapshot visits the keys, and the node restarts from it",
  limits: { maxMemoryBytes: 256 * 1024 },
  play(stage) {
    const data = new TieredData(stage);
    const leader = stage.servingLeader();
    data.ask(leader, ["MSET", ...keyRange(0, SMALL_KEYS).flatMap((key) => [`small${key}`, "1"])]);
    data.set(leader, keyRange(0, 130));
    data.rest();
    // The log entry that moves values to disk follows the write, and is applied in the round after its commit.
    const isDue = (): boolean => leader.facts()!.commitIndex > leader.facts()!.appliedIndex;
    const key = keyRange(130, 150).find((one) => data.set(leader, [one]) && stage.wait(isDue, 10));
    if (key === undefined) stage.violated("liveness", "no value has moved");
    data.snapshot(leader);
    stage.killProcess(leader);
    data.verify();
  },
};

/** The follower returns behind the others' logs, and needs segments that it has never had. */
function leaveBehind(stage: Stage, data: TieredData, leader: SimNode, follower: SimNode): void {
  stage.killProcess(follower);
  data.set(leader, keyRange(48, 96));
  data.rest();
  forgetLog(data, stage.others(follower));
}

const segmentsAfterReadErrors: Scenario = {
  ...TIERED,
  name: "segments-after-read-errors",
  about:
    "reads of segments have failed on both peers for a moment when a follower needs those segments",
  play(stage) {
    const { data, leader, follower, third } = fill(stage);
    leaveBehind(stage, data, leader, follower);
    for (const node of [leader, third]) failSegments(node, "read", "EIO");
    for (const node of [leader, third]) data.ask(node, ["MGET", ...keyRange(0, 96)]);
    stage.run(100);
    for (const node of [leader, third]) healSegments(node);
    follower.start();
    data.rest();
    stage.killProcess(follower);
    data.verify();
  },
};

const segmentSourceGone: Scenario = {
  ...TIERED,
  name: "segment-source-gone",
  about: "a follower has received a complete snapshot when the only node with its segments dies",
  expectsDiskFaults: true,
  play(stage) {
    const { data, leader, follower, third } = fill(stage);
    stage.killProcess(follower);
    stage.network.rule((_from, to, { kind }) =>
      kind === "segmentRead" && to !== leader.member.id ? "hold" : "pass",
    );
    data.set(leader, keyRange(48, 64));
    data.rest();
    forgetLog(data, [leader]);
    // The third node loses its newest segments, so that it has none to serve.
    for (const segment of third.cold.tier.segments().slice(-3))
      damageSegment(third, segment, "lost", stage.prng);
    follower.start();
    stage.until("the requests for segments", () => stage.network.heldCount > 0);
    stage.run(50);
    stage.killProcess(leader);
    stage.network.passAll();
    stage.network.release();
    stage.run(100);
    const { tier, store } = follower.cold;
    if (tier.files.ofSnapshot.some((segment) => !store.has(segment)))
      stage.violated(
        "snapshots have their segments",
        "the follower has installed one without them",
      );
    stage.killProcess(follower);
    leader.start();
    // A failed fetch is repeated only after a second.
    stage.run(1500);
    data.verify();
  },
};

const segmentPeerSilent: Scenario = {
  ...TIERED,
  name: "segment-peer-silent",
  about: "a follower needs many segments, and the peer that it asks first never replies",
  play(stage) {
    const { data, leader, follower, third } = fill(stage);
    leaveBehind(stage, data, leader, follower);
    stage.network.rule((_from, to, { kind }) =>
      kind === "segmentRead" && to === third.member.id ? "drop" : "pass",
    );
    follower.start();
    // The time limit allows for one fetch timeout. Fetching twelve segments, four at a time, from an unresponsive node would take
    // three timeouts.
    const { latestIndex } = leader.replica!.snapshots;
    stage.until("the transfer", () => (follower.facts()?.appliedIndex ?? 0) >= latestIndex, 7000);
    data.verify();
  },
};

export const segmentScenarios: readonly Scenario[] = [
  segmentsDamaged,
  segmentLost,
  segmentInScript,
  segmentsWithoutSpace,
  coldValuesModified,
  spillDuringSnapshot,
  segmentsAfterReadErrors,
  segmentSourceGone,
  segmentPeerSilent,
];
