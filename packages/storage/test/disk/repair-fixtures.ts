/** A disk with a known history, for corruption and repair tests. */
import { EntryKind, type Entry, type HardState, type LogPosition } from "@ferrite/raft";
import type { AtRestKeys } from "../../src/disk/encryption/file-envelope.ts";
import {
  carryOutRepair,
  isDamage,
  openRepair,
  type OpenRepair,
} from "../../src/disk/repair/disk-repair.ts";
import { StorageError } from "../../src/disk/errors.ts";
import { FileSystemSnapshotStore } from "../../src/disk/snapshots/file-snapshot-store.ts";
import type { RecoveredLog } from "../../src/disk/ports.ts";
import {
  planRepair,
  type RepairPaths,
  type RepairPlan,
} from "../../src/disk/repair/repair-plan.ts";
import type { KeptLog } from "../../src/disk/repair/repaired-segment.ts";
import { SegmentedLog } from "../../src/disk/log/segmented-log.ts";
import type { FaultFileSystem } from "./fault-file-system.ts";
import { clusterId, optionsWith } from "./log-fixtures.ts";
import type { SeededRandom } from "./seeded-random.ts";
import { metaAt } from "./snapshot-store-suite.ts";

export const snapshotDirectory = "/data/snapshots";
export const voteFile = "/data/votes";
export const notePath = "/data/repair";

export function repairPathsWith(
  encryption: AtRestKeys | null,
  hasVotes: boolean = true,
  segmentBytes = 4096,
): RepairPaths {
  return {
    log: optionsWith({ encryption, segmentBytes, ...(hasVotes ? { voteFile } : {}) }),
    snapshots: { directory: snapshotDirectory, clusterId, groupId: 0, encryption },
    notePath,
  };
}

/** A model of the log's true contents. */
export interface History {
  readonly entries: Entry[];
  hardState: HardState | null;
  /** The newest snapshot. */
  after: LogPosition;
}

export interface OpenedDisk {
  readonly log: SegmentedLog;
  readonly recovered: RecoveredLog;
  readonly after: LogPosition;
}

/** Opens the snapshots and then the log, as a node does. Throws `StorageError`. */
export function openDisk(disk: FaultFileSystem, paths: RepairPaths): OpenedDisk {
  const store = FileSystemSnapshotStore.open(disk, {
    ...paths.snapshots,
    schedule: (run) => run(),
  });
  const latest = store.latest();
  const after = { index: latest?.index ?? 0, term: latest?.term ?? 0 };
  return { ...SegmentedLog.open(disk, { ...paths.log, after }), after };
}

export interface Start {
  readonly opened: OpenedDisk | null;
  readonly owed: OpenRepair | null;
  readonly plan: RepairPlan | null;
}

/** Starts as a node does: it finishes any earlier repair and repairs new corruption. */
export function startRepairing(disk: FaultFileSystem, paths: RepairPaths): Start {
  openRepair(disk, paths);
  let plan: RepairPlan | null = null;
  try {
    const opened = openDisk(disk, paths);
    return { opened, owed: openRepair(disk, paths), plan };
  } catch (error) {
    if (!(error instanceof StorageError) || !isDamage(error)) {
      throw error;
    }
    plan = planRepair(disk, paths, error);
  }
  if (plan.kept === null) {
    return { opened: null, owed: null, plan };
  }
  carryOutRepair(disk, paths, { ...plan, kept: plan.kept satisfies KeptLog });
  const opened = openDisk(disk, paths);
  return { opened, owed: openRepair(disk, paths), plan };
}

/** Writes a snapshot of a few blocks at a position. */
export function writeSnapshot(disk: FaultFileSystem, paths: RepairPaths, at: LogPosition): void {
  const store = FileSystemSnapshotStore.open(disk, {
    ...paths.snapshots,
    schedule: (run) => run(),
  });
  const sink = store.create(metaAt(at.index, at.term));
  sink.write(new Uint8Array(3000).fill(at.index % 251), () => undefined);
  sink.commit((error) => {
    if (error !== null) {
      throw error;
    }
  });
}

const nodes = ["node-a", "node-b", "node-c"];

/**
 * Writes a random history of terms, votes, entries, truncations, restarts, snapshots and compactions. Everything is
 * synced, so all of it counts as acknowledged.
 */
export function liveThrough(
  disk: FaultFileSystem,
  paths: RepairPaths,
  random: SeededRandom,
): History {
  let { log } = openDisk(disk, paths);
  const history: History = { entries: [], hardState: null, after: { index: 0, term: 0 } };
  let term = 0;
  let commit = 0;
  const lastIndex = (): number => history.entries.at(-1)?.index ?? 0;
  const write = (entries: Entry[], hardState: HardState | null): void => {
    log.append({ entries, hardState });
    log.sync();
    log.prepare();
    if (entries.length > 0) {
      history.entries.length = entries[0].index - 1;
      history.entries.push(...entries);
    }
    history.hardState = hardState ?? history.hardState;
  };
  for (let step = random.between(5, 40); step > 0; step -= 1) {
    if (term === 0 || random.chance(0.2)) {
      term += random.between(1, 2);
      const vote = random.chance(0.7) ? nodes[random.between(0, 2)] : null;
      write([], { term, vote, commit });
    } else if (random.chance(0.08)) {
      log.close();
      ({ log } = openDisk(disk, paths));
    } else if (random.chance(0.1) && commit > history.after.index) {
      const at = history.entries[commit - 1];
      history.after = { index: at.index, term: at.term };
      writeSnapshot(disk, paths, history.after);
      if (random.chance(0.7)) {
        log.compact(at.index);
      }
    } else {
      // A leader overwrites only uncommitted entries of earlier terms.
      const ownFrom = history.entries.findIndex((entry) => entry.term === term);
      const cutFrom = ownFrom === -1 ? commit + 1 : lastIndex() + 1;
      const first = random.between(Math.min(cutFrom, lastIndex() + 1), lastIndex() + 1);
      const entries = Array.from({ length: random.between(1, 4) }, (_, i) => ({
        index: first + i,
        term,
        kind: EntryKind.Normal,
        data: random.bytes(random.between(0, random.chance(0.2) ? 1500 : 200)),
      }));
      const commitMoves = random.chance(0.5);
      const vote = history.hardState!.term === term ? history.hardState!.vote : null;
      if (commitMoves) {
        commit = random.between(commit, Math.min(lastIndex(), first - 1));
      }
      write(entries, commitMoves ? { term, vote, commit } : null);
      if (random.chance(0.5)) {
        commit = random.between(commit, lastIndex());
      }
    }
  }
  log.close();
  return history;
}
