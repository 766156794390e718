/** The settings and faults of a run that moves values to disk. */
import type { ClusterShape } from "../cluster-shape.ts";
import type { Prng } from "../prng.ts";
import { TIERING_SEEDS_FROM } from "../simulation.ts";
import { ColdWatch, type ColdReports } from "./cold-watch.ts";
import type { NodeTiering } from "./node-cold.ts";

const KIB = 1024;
/** A disk quota that no run reaches. */
export const ROOMY_DISK_BYTES: number = 64 * KIB * KIB;

export interface TieringShape {
  readonly cluster: ClusterShape;
  readonly maxMemoryBytes: number;
  readonly maxDiskBytes: number;
  readonly debugSpillBytes: number;
  readonly hasUndeclaredKeys: boolean;
  /** Whether the segment files of one node are corrupted, deleted and unreadable. */
  readonly hasVictim: boolean;
  readonly stepMs: number;
}

/** Returns undefined, and draws nothing, for a seed without tiering. */
export function drawTiering(
  seed: number,
  drawn: ClusterShape,
  prng: Prng,
): TieringShape | undefined {
  if (seed <= TIERING_SEEDS_FROM) return undefined;
  const maxMemoryBytes = prng.pick([192, 256]) * KIB;
  const hasVictim = prng.chance(0.6);
  const limits = {
    ...drawn.limits,
    maxMemoryBytes,
    // Runs with tiering have many times the snapshot size and write rate of other runs.
    snapshotLogBytes: prng.pick([32, 128, 1024]) * KIB,
    snapshotChunkBytes: prng.pick([16, 1024]) * KIB,
    inflightMessagesMax: 64,
  };
  return {
    cluster: {
      ...drawn,
      limits,
      keepsUp: true,
      barelyKeepsUp: false,
      chasesSnapshots: false,
      mixesVersions: false,
      // The node with faulty segment files may have to drop its state, and three nodes survive only one such loss at a time, so
      // membership changes are off.
      churns: drawn.churns && !hasVictim,
      losesData: drawn.losesData && !hasVictim,
    },
    maxMemoryBytes,
    maxDiskBytes: prng.chance(0.25) ? 64 * KIB : ROOMY_DISK_BYTES,
    debugSpillBytes: prng.pick([0, 0, 0, 32, 256]),
    hasUndeclaredKeys: prng.chance(0.4),
    hasVictim,
    stepMs: prng.pick([0.05, 0.5, 2]),
  };
}

export function nodeTiering(shape: TieringShape, reports: ColdReports): NodeTiering {
  return { watch: new ColdWatch(reports), stepMs: shape.stepMs };
}
