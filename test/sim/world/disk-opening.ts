/**
 * Opens a simulated node's log and snapshots, and repairs corruption first. This is a synchronous counterpart of
 * packages/node/src/cluster/disk-repair/group-disk.ts.
 */
import {
  carryOutRepair,
  endRepair,
  FileSystemSnapshotStore,
  isDamage,
  openRepair,
  planEmptyLog,
  planRepair,
  renewNote,
  SegmentedLog,
  StorageError,
  type SnapshotFiles,
  type RepairPaths,
  type SnapshotStoreOptions,
} from "@ferrite/storage";
import { endDistrust, isStateDistrusted } from "@ferrite/node/simulation";
import type { LogPosition, SnapshotMeta } from "@ferrite/raft";
import { DATA_DIRECTORY } from "./node-home.ts";
import type { VirtualDisk } from "./virtual-disk.ts";

export interface OpenedDisk {
  readonly snapshots: SnapshotFiles;
  readonly snapshot: SnapshotMeta | null;
  readonly log: SegmentedLog;
  readonly recovered: ReturnType<typeof SegmentedLog.open>["recovered"];
  /** The end of the log before corruption, or null if the log is intact. */
  readonly floor: LogPosition | null;
  readonly isRepairing: boolean;
}

export interface DiskOpening {
  readonly disk: VirtualDisk;
  readonly places: RepairPaths & {
    readonly snapshots: SnapshotStoreOptions & { readonly schedule: (run: () => void) => void };
  };
  /** Whether other nodes can supply data that this disk has lost. */
  readonly hasPeers: boolean;
  readonly repaired: (what: string) => void;
}

/** The node's vote is lost, so it must not continue under the same id. */
export class VoteLostError extends Error {}

/** @throws VoteLostError, StorageError or a disk error */
export function openDisk(opening: DiskOpening): OpenedDisk {
  const { disk, places } = opening;
  openRepair(disk, places);
  dropDistrustedState(opening);
  const opened = openOrRepair(opening);
  const open = openRepair(disk, places);
  if (open === null) return { ...opened, floor: null, isRepairing: false };
  const floor =
    open.floor === "lost"
      ? renewNote(disk, places, opened.recovered.hardState?.term ?? 0)
      : open.floor;
  return { ...opened, floor, isRepairing: true };
}

/** Ends the repair, once the log has regained its former end. */
export function repairIsOver(disk: VirtualDisk, places: RepairPaths): void {
  endRepair(disk, places);
}

function dropDistrustedState({ disk, places, repaired }: DiskOpening): void {
  if (!isStateDistrusted(disk, DATA_DIRECTORY)) return;
  const reason = "the state is distrusted";
  const plan = planEmptyLog(disk, places, {
    file: places.snapshots.directory,
    offsetBytes: 0,
    reason,
  });
  if (plan.kept === null) throw new VoteLostError(reason);
  carryOutRepair(disk, places, { ...plan, kept: plan.kept });
  endDistrust(disk, DATA_DIRECTORY);
  repaired("incomplete state dropped");
}

function openOrRepair(opening: DiskOpening): Omit<OpenedDisk, "floor" | "isRepairing"> {
  try {
    return openBoth(opening);
  } catch (error) {
    if (!(error instanceof StorageError) || !isDamage(error)) throw error;
    repair(opening, error);
    return openBoth(opening);
  }
}

function openBoth({ disk, places }: DiskOpening): Omit<OpenedDisk, "floor" | "isRepairing"> {
  const snapshots = FileSystemSnapshotStore.open(disk, places.snapshots);
  const snapshot = snapshots.latest();
  const after = { index: snapshot?.index ?? 0, term: snapshot?.term ?? 0 };
  const { log, recovered } = SegmentedLog.open(disk, { ...places.log, after });
  return { snapshots, snapshot, log, recovered };
}

function repair({ disk, places, hasPeers, repaired }: DiskOpening, cause: StorageError): void {
  const plan = planRepair(disk, places, cause);
  const { kept, floor } = plan;
  if (!hasPeers && (kept === null || floor !== null)) throw cause;
  if (kept === null) throw new VoteLostError(cause.message, { cause });
  carryOutRepair(disk, places, { ...plan, kept });
  repaired(
    floor === null ? "damage repaired, nothing missing" : "damage repaired, entries missing",
  );
}
