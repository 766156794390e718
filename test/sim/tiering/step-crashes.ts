/**
 * Crashes a node after each file system operation on tiering segment files. Each run repeats the same seeded script and crashes one
 * operation later than the previous run, until the work ends before the crash.
 */
import { playScenario } from "../mutations/scenarios/scenario.ts";
import type { Stage } from "../mutations/scenarios/stage.ts";
import type { SimNode } from "../world/sim-node.ts";
import { keyRange, TIERED, TieredData } from "./tiered-data.ts";

const STEPS_MAX = 300;
const FILE = /^data\/(cold|snapshots)/;

interface Scene {
  readonly stage: Stage;
  readonly data: TieredData;
  readonly leader: SimNode;
  /** Starts counting the operations of the node that will crash. */
  readonly arm: (node: SimNode) => void;
  /** Waits for the condition or the crash. */
  readonly until: (what: string, isSo: () => boolean) => void;
}

export interface Activity {
  readonly name: string;
  /** Operations after which some run must have crashed. */
  readonly steps: readonly string[];
  play(scene: Scene): void;
}

const WRITING = ["create", "write", "sync", "close", "rename", "syncDirectory"].map(
  (step) => `${step} cold`,
);
const DELETING = ["rename snapshots", "remove cold", "syncDirectory cold"];

function hasOnlyLiveFiles({ cold }: SimNode): boolean {
  return cold.store.list().length === cold.tier.segments().length;
}

/** Takes a new snapshot, which frees the segment files that only the previous snapshot references, and waits for their deletion. */
function reclaim({ stage, data, leader, until }: Scene): void {
  // Let the cleanup of unused files run three times. It must delete nothing that the previous snapshot references.
  stage.run(800);
  data.snapshot(leader);
  until("the deletion", () => hasOnlyLiveFiles(leader));
  stage.run(10);
}

const ACTIVITIES: readonly Activity[] = [
  {
    name: "writing",
    steps: [...WRITING, "rename snapshots"],
    play({ data, leader, arm }) {
      data.set(leader, keyRange(0, 20));
      arm(leader);
      // The snapshot begins while the first segment is being written.
      for (const key of keyRange(20, 40)) {
        if (leader.cold.tier.files.unwrittenBytes === 0) data.set(leader, [key]);
      }
      data.snapshot(leader);
    },
  },
  {
    name: "compacting",
    steps: ["read cold", ...WRITING, ...DELETING],
    play(scene) {
      const { data, leader, arm, until } = scene;
      data.set(leader, keyRange(0, 46));
      data.rest();
      data.snapshot(leader);
      const segments = leader.cold.tier.segments();
      arm(leader);
      data.delete(
        leader,
        segments.flatMap((segment) => data.keysIn(leader, segment).slice(1)),
      );
      until("the compaction", () => leader.cold.tier.segments().at(-1)!.id > segments.at(-1)!.id);
      reclaim(scene);
    },
  },
  {
    name: "deleting",
    steps: DELETING,
    play(scene) {
      const { data, leader, arm } = scene;
      data.set(leader, keyRange(0, 42));
      data.rest();
      data.snapshot(leader);
      const [modified, deleted] = leader.cold.tier
        .segments()
        .map((one) => data.keysIn(leader, one));
      arm(leader);
      // Replaying these writes must read the old values from the segment that the writes leave without live values.
      for (const key of modified) data.append(leader, key);
      data.delete(leader, deleted);
      reclaim(scene);
    },
  },
  {
    name: "receiving",
    steps: [...WRITING, "rename snapshots", "remove cold"],
    play({ stage, data, leader, arm, until }) {
      const [follower] = stage.others(leader);
      data.set(leader, keyRange(0, 36));
      data.rest();
      data.snapshot(follower);
      stage.killProcess(follower);
      data.delete(leader, data.keysIn(leader, leader.cold.tier.segments()[0]));
      data.set(leader, keyRange(36, 44));
      data.rest();
      forgetLog(data, stage.others(follower));
      follower.start();
      stage.until("the start", () => follower.isUp);
      arm(follower);
      const { latestIndex } = leader.replica!.snapshots;
      until("the transfer", () => follower.facts()!.appliedIndex >= latestIndex);
      until("the deletion", () => hasOnlyLiveFiles(follower));
      stage.run(10);
    },
  },
];

/** Leaves these nodes with a snapshot, and without the log before it. */
export function forgetLog(data: TieredData, nodes: readonly SimNode[]): void {
  for (const node of nodes) {
    data.snapshot(node);
    node.replica!.core.compact(node.replica!.snapshots.latestIndex);
    node.findsStoredEntries = false;
  }
}

export interface Crash {
  readonly name: string;
  strike(stage: Stage, node: SimNode): void;
}

function cutPower(stage: Stage, nodes: readonly SimNode[], survivalRate: number): void {
  for (const { disk } of nodes) disk.survivalRate = survivalRate;
  stage.kill(...nodes);
}

const CRASHES: readonly Crash[] = [
  { name: "a kill of the process", strike: (stage, node) => stage.killProcess(node) },
  {
    name: "a power failure with torn writes",
    strike: (stage, node) => cutPower(stage, [node], 0.5),
  },
  {
    name: "a power failure of all nodes that loses all unsynced data",
    strike: (stage) => cutPower(stage, stage.nodes, 0),
  },
];

export interface StepCase {
  readonly activity: Activity;
  readonly crash: Crash;
}

/** A seed is an index into this list. */
export const STEP_CASES: readonly StepCase[] = ACTIVITIES.flatMap((activity) =>
  CRASHES.map((crash) => ({ activity, crash })),
);

/** Returns the problems of the first run that has any, and the operations after which the runs have crashed. */
export function crashAtEveryStep(seed: number): { problems: readonly string[]; steps: string[] } {
  const stepCase = STEP_CASES[seed % STEP_CASES.length];
  const steps: string[] = [];
  for (let count = 1; count <= STEPS_MAX; count++) {
    const problems = crashAfter(stepCase, count, seed, (step) => steps.push(step));
    const when = ` (crash after operation ${count}, ${steps.at(-1)})`;
    if (problems.length > 0) return { problems: problems.map((text) => text + when), steps };
    if (steps.length < count) return { problems, steps };
  }
  return { problems: [`bounded work: more than ${STEPS_MAX} operations`], steps };
}

function crashAfter(
  { activity, crash }: StepCase,
  count: number,
  seed: number,
  crashed: (step: string) => void,
): readonly string[] {
  const play = (stage: Stage): void => {
    const data = new TieredData(stage);
    let left = count;
    let hasCrashed = false;
    const arm = (node: SimNode): void => {
      node.cold.onOperation = (operation, path) => {
        const directory = FILE.exec(path)?.[1];
        if (directory === undefined || --left !== 0) return;
        stage.afterThisStep(() => {
          hasCrashed = true;
          crashed(`${operation} ${directory}`);
          crash.strike(stage, node);
        });
      };
    };
    const until = (what: string, isSo: () => boolean): void =>
      stage.until(what, () => hasCrashed || isSo(), 20_000);
    activity.play({ stage, data, leader: stage.servingLeader(), arm, until });
    left = -1;
    data.verify();
  };
  return playScenario({ ...TIERED, name: activity.name, about: crash.name, play }, seed);
}
