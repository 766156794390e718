/**
 * The simulation for seeds that have both tiering and shards. The moving slots hold values and collection pages on disk, and do not
 * fit into the target's memory.
 */
import { hash } from "node:crypto";
import { Prng } from "../world/prng.ts";
import { TIERING_SEEDS_FROM, type SimulationResult } from "../world/simulation.ts";
import { ROOMY_DISK_BYTES } from "../world/tiering/tiering-shape.ts";
import { CHUNK_BYTES } from "./large-values.ts";
import { isQuorumLoss, MOVE_FAULTS } from "./move-faults.ts";
import { problemsOf, runMove } from "./move-run.ts";
import { DEFAULT_USER, startCluster } from "./sim-cluster.ts";
import type { SimShards } from "./sim-shards.ts";

const KIB = 1024;
const SETTINGS_RETRY_MS = 100;
/** Quorum loss is excluded, because the saved states of recovery-run.ts hold no segments. */
const FAULTS = MOVE_FAULTS.filter((fault) => !isQuorumLoss(fault));

export function isTieredMove(seed: number): boolean {
  return seed > TIERING_SEEDS_FROM && seed % 5 === 0;
}

export function simulateTieredMove(seed: number): SimulationResult {
  const prng = new Prng(seed).fork();
  const faults = new Map<string, number>();
  const problems: string[] = [];
  const count = (kind: string): void => void faults.set(kind, (faults.get(kind) ?? 0) + 1);
  const reports = { count, problem: (sentence: string) => void problems.push(sentence) };
  const tiering = { maxMemoryBytes: prng.pick([192, 256]) * KIB, reports };
  const ended = { virtualMs: 0, traceHash: "" };
  const violations = problemsOf(() => {
    const shards = startCluster(seed, 3, { chunkBytes: CHUNK_BYTES }, tiering);
    turnOn(shards, prng.pick([0, 32]));
    runMove(shards, prng.pick(FAULTS), (source) => {
      const isCold = (): boolean => source.leader.replica!.keyspace.cold.segments.sealed.size > 0;
      shards.until("the first segment", isCold);
    });
    for (const { replica } of shards.nodes) {
      replica!.keyspace.cold.checkInvariants();
      replica!.keyspace.usage.checkInvariants();
    }
    count("cold values moved to another shard");
    ended.virtualMs = shards.scheduler.nowMs;
    const states = shards.groups.map(({ leader }) => leader.replica!.machine.stateHash());
    ended.traceHash = hash("sha1", states.join());
  });
  const unmeasured = { steps: 0, safetyMs: 0, appends: 0, reads: 0, undecided: 0 };
  return {
    seed,
    problems: [...problems, ...violations],
    strikes: 1,
    faults,
    ...ended,
    ...unmeasured,
  };
}

/** The other shards copy the settings of the first. */
function turnOn(shards: SimShards, debugSpillBytes: number): void {
  const settings = [
    ["maxDiskBytes", `${ROOMY_DISK_BYTES}`],
    ["debugSpillBytes", `${debugSpillBytes}`],
    // This quota refuses nothing, but counts every key.
    ["memoryQuotas", "* 1000000000 noeviction"],
  ] as const;
  let askedAtMs = -Infinity;
  shards.until("maxdisk", () => {
    const { nowMs } = shards.scheduler;
    if (nowMs - askedAtMs > SETTINGS_RETRY_MS) {
      askedAtMs = nowMs;
      shards.groups[0].leader.replica!.settings.propose(
        settings,
        DEFAULT_USER.userId,
        () => undefined,
      );
    }
    return shards.nodes.every(({ replica }) => replica!.machine.settings.current.maxDiskBytes > 0);
  });
}
