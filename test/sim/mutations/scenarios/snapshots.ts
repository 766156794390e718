/** Scenarios in which a snapshot races with a leader change, another snapshot or the log. */
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** Enough writes for a snapshot of several chunks. */
const ROUNDS = 6;
const LARGE_BYTES = 2000;

export function writeMuch(stage: Stage, leader: SimNode, valueBytes = LARGE_BYTES): void {
  for (let round = 0; round < ROUNDS; round++) {
    stage.client.writeLarge(leader, valueBytes, round);
    stage.write(leader);
  }
}

/** Takes a snapshot and compacts the node's log up to it. */
export function compactAt(stage: Stage, node: SimNode): void {
  const { replica } = node;
  const { appliedIndex } = replica!.machine;
  replica!.snapshots.takeNow();
  stage.until("a snapshot", () => replica!.snapshots.latestIndex >= appliedIndex);
  replica!.core.compact(appliedIndex);
  node.findsStoredEntries = false;
}

/** Leaves a follower isolated and behind the leader's compacted log. */
export function lagBehind(stage: Stage): { leader: SimNode; follower: SimNode; third: SimNode } {
  const leader = stage.servingLeader();
  const [follower, third] = stage.others(leader);
  stage.write(leader);
  stage.run(60);
  stage.isolate(follower);
  writeMuch(stage, leader);
  compactAt(stage, leader);
  return { leader, follower, third };
}

/** The leader dies during a snapshot transfer, and the next leader sends a different snapshot. */
const twoSnapshots: Scenario = {
  name: "two-snapshots",
  about: "half of a snapshot has arrived when its leader dies; the next leader sends a newer one",
  members: 3,
  limits: { snapshotChunkBytes: 1500 },
  play(stage) {
    const { leader, follower, third } = lagBehind(stage);
    let chunks = 0;
    stage.network.rule((_from, to, payload) => {
      const message = messageOf(payload);
      if (to !== follower.member.id || message?.kind !== "snapshotChunk") return "pass";
      chunks++;
      return chunks > 2 ? "drop" : "pass";
    });
    stage.heal();
    if (!stage.wait(() => chunks > 2, 2000)) stage.skip();
    stage.run(3);
    stage.isolate(follower);
    writeMuch(stage, leader);
    compactAt(stage, third);
    stage.kill(leader);
    stage.network.passAll();
    stage.network.heal();
    // The third node wins with the follower's vote, and then sends its own snapshot.
    const next = stage.servingLeader([third, follower]);
    stage.run(50);
    leader.start();
    stage.write(next.isUp ? next : stage.servingLeader());
  },
};

/** An installed snapshot arrives again after the log has advanced. */
const oldSnapshot: Scenario = {
  name: "old-snapshot",
  about: "the chunks of a snapshot that was installed long ago arrive a second time",
  members: 3,
  play(stage) {
    const { leader, follower } = lagBehind(stage);
    const again: (() => void)[] = [];
    stage.network.divert((_from, to, payload, send) => {
      if (to === follower.member.id && messageOf(payload)?.kind === "snapshotChunk")
        again.push(send);
      send();
    });
    stage.heal();
    const isCaughtUp = (): boolean =>
      follower.replica?.machine.appliedIndex === leader.replica?.core.lastIndex();
    stage.until("catching up", isCaughtUp);
    stage.network.passAll();
    for (let count = 0; count < 4; count++) stage.write(leader);
    stage.until("catching up again", isCaughtUp);
    for (const send of again) send();
    stage.run(300);
    stage.write(stage.servingLeader());
  },
};

/** A new leader with the full log sends appends while the old leader's snapshot is being installed. */
const appendsMeanwhile: Scenario = {
  name: "appends-meanwhile",
  about: "a snapshot is being installed when a new leader sends the log instead",
  members: 3,
  syncMs: { low: 2, high: 4 },
  play(stage) {
    const { leader, follower, third } = lagBehind(stage);
    let done = false;
    stage.network.rule((_from, to, payload) => {
      const message = messageOf(payload);
      if (to === follower.member.id && message?.kind === "snapshotChunk" && message.done)
        done = true;
      return "pass";
    });
    stage.heal();
    if (!stage.wait(() => done, 2000)) stage.skip();
    // A slow disk delays the log reset that follows the snapshot.
    follower.disk.slowness = 20;
    leader.replica!.handOver();
    const next = stage.leader([third]);
    for (let count = 0; count < 6; count++) {
      if (next.replica?.role() === "leader") stage.client.write(next);
      stage.run(20);
    }
    follower.disk.slowness = 1;
    stage.run(300);
    stage.write(stage.servingLeader());
  },
};

/** A node applies committed entries before its own disk has them, takes a snapshot and loses power. */
const snapshotAndPower: Scenario = {
  name: "snapshot-and-power",
  about: "nodes take snapshots under load and lose power at once",
  members: 3,
  stepMs: 2,
  limits: { snapshotLogBytes: 60_000, logCacheBytesMax: 60_000 },
  play(stage) {
    for (let round = 0; round < 6; round++) {
      const leader = stage.servingLeader();
      // Write more than one log segment, so that compaction has something to remove.
      writeMuch(stage, leader, 12_000);
      stage.run(stage.prng.next() * 3);
      stage.kill(...stage.nodes);
      for (const node of stage.nodes) node.start();
    }
    stage.write(stage.servingLeader());
  },
};

/** Two nodes' snapshots of the same index need not have the same bytes. */
const lentSnapshot: Scenario = {
  name: "lent-snapshot",
  about:
    "a follower that serves a snapshot dies halfway; the leader's own snapshot has the same index",
  members: 3,
  limits: { snapshotChunkBytes: 1500 },
  play(stage) {
    const { leader, follower, third } = lagBehind(stage);
    stage.run(100);
    compactAt(stage, third);
    const position = leader.replica!.snapshots.latestIndex;
    if (third.replica!.snapshots.latestIndex !== position) stage.skip();
    let parts = 0;
    stage.network.rule((_from, _to, payload) => {
      if (payload.kind !== "chunkBytes") return "pass";
      parts++;
      return parts > 2 ? "drop" : "pass";
    });
    stage.heal();
    if (!stage.wait(() => parts > 2, 4000)) stage.skip();
    stage.kill(third);
    stage.network.passAll();
    stage.until("catching up", () => (follower.replica?.machine.appliedIndex ?? 0) >= position);
    third.start();
    stage.write(stage.servingLeader());
  },
};

const noRoomForBoth: Scenario = {
  name: "no-room-for-both",
  about:
    "a follower drops its keys to receive a snapshot, is asked to take a snapshot meanwhile, and may lose power",
  members: 3,
  stepMs: 2,
  play(stage) {
    // Wait for the first rise of the feature level. A write before it would turn the rise into an upgrade, after which every node
    // has a snapshot.
    const { members } = stage.servingLeader().replica!.machine;
    stage.until("raising the feature level", () => !members.awaitsRaise);
    const { follower } = lagBehind(stage);
    const replica = follower.replica!;
    replica.eviction.limits.own = 1;
    stage.heal();
    const { appliedIndex } = replica.machine;
    const hasKeys = (): boolean => replica.keyspace.size > 0;
    stage.until("catching up", () => !hasKeys() || replica.machine.appliedIndex > appliedIndex);
    // In some runs the follower gets the entries instead of a snapshot.
    if (hasKeys()) stage.skip();
    replica.snapshots.takeNow();
    if (replica.readRefusal() === null || replica.snapshots.isTaking) {
      stage.violated("no way back", "a state without its keys is read or saved");
    }
    stage.run(stage.prng.next() * 20);
    if (stage.prng.chance(0.5)) {
      stage.kill(follower);
      follower.start();
    }
    stage.write(stage.servingLeader());
  },
};

export const snapshotScenarios: readonly Scenario[] = [
  twoSnapshots,
  lentSnapshot,
  oldSnapshot,
  appendsMeanwhile,
  snapshotAndPower,
  noRoomForBoth,
];
