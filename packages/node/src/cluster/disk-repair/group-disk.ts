/**
 * Opens a node's log and snapshots, and first repairs corruption if other nodes have the missing data. The former end of the log
 * is the "floor". It is passed to the Raft core at every start, until the log has reached it again.
 *
 *   intact                                   opened
 *   corrupt, nothing acknowledged missing    repaired, opened
 *   corrupt, entries missing                 repaired, opened with a floor; refused without peers
 *   corrupt, vote unknown                    new node ID (renewal.ts); refused without peers
 */
import {
  carryOutRepair,
  ColdFiles,
  endRepair,
  FileSnapshotStore,
  isDamage,
  openLog,
  openRepair,
  planEmptyLog,
  planRepair,
  renewNote,
  StorageError,
  type SnapshotFiles,
  type Damage,
  type FileSystem,
  type LogWriterEvents,
  type RecoveredLog,
  type RepairPlan,
  type WorkerLogWriter,
} from "@ferrite/storage";
import type { LogPosition, SnapshotMeta } from "@ferrite/raft";
import type { Logger } from "pino";
import { endDistrust, isStateDistrusted } from "./distrust.ts";
import { RepairError } from "./errors.ts";
import type { GroupPaths } from "./paths.ts";

export interface GroupDiskOptions {
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  readonly places: GroupPaths;
  /** See LogOptions. */
  readonly heldBytes?: number;
  /** See `ColdFilesOptions.openFilesMax`. */
  readonly coldOpenFilesMax: number;
  /** The setting `repair-damaged-disk`. */
  readonly mayRepair: boolean;
  /** Whether other nodes exist that can supply lost entries. */
  readonly hasPeers: boolean;
  readonly logger: Logger;
}

/** The known corruption of this node's disk, and what is still missing because of it. */
export interface DamageFacts {
  /** Found at this start, or at an earlier one whose repair has not finished. */
  readonly damages: readonly Damage[];
  /** Where the log ended before the corruption. Null once it has reached that position again. */
  readonly floor: LogPosition | null;
}

export interface GroupDisk {
  readonly snapshots: SnapshotFiles;
  readonly snapshot: SnapshotMeta | null;
  readonly cold: ColdFiles;
  readonly writer: WorkerLogWriter;
  readonly recovered: RecoveredLog;
  readonly repair: RepairState;
}

/** Tracks an unfinished repair, if there is one. */
export class RepairState {
  readonly #options: GroupDiskOptions;
  readonly damages: readonly Damage[];
  #floor: LogPosition | null;
  #isOpen: boolean;

  constructor(
    options: GroupDiskOptions,
    open: { readonly damages: readonly Damage[]; readonly floor: LogPosition | null } | null,
  ) {
    this.#options = options;
    this.damages = open?.damages ?? [];
    this.#floor = open?.floor ?? null;
    this.#isOpen = open !== null;
  }

  get facts(): DamageFacts {
    return { damages: this.damages, floor: this.#floor };
  }

  get floor(): LogPosition | null {
    return this.#floor;
  }

  /** Finishes the repair once the Raft core reports no `floor` any more. */
  look(floor: LogPosition | null): void {
    if (!this.#isOpen || floor !== null) return;
    this.#isOpen = false;
    this.#floor = null;
    const { fileSystem, places, logger } = this.#options;
    endRepair(fileSystem, places);
    logger.warn(
      { damages: this.damages.length },
      "the repair of the corrupt log is complete: the log has reached its former length",
    );
  }
}

/**
 * @throws StorageError if the disk cannot be opened or repaired
 * @throws RepairError PAST_UNKNOWN if the vote is unreadable
 */
export async function openGroupDisk(
  options: GroupDiskOptions,
  events: LogWriterEvents,
): Promise<GroupDisk> {
  const { fileSystem, places } = options;
  openRepair(fileSystem, places);
  dropDistrustedState(options);
  // A repair keeps the files of cold values, so that the node fetches only those that it lacks.
  const cold = ColdFiles.open(fileSystem, {
    ...places.cold,
    openFilesMax: options.coldOpenFilesMax,
  });
  let opened: Opened;
  try {
    opened = await openBoth(options, events);
  } catch (error) {
    if (!(error instanceof StorageError) || !isDamage(error) || !options.mayRepair) throw error;
    repair(options, error);
    opened = await openBoth(options, events);
  }
  return { ...opened, cold, repair: stateOf(options, opened.recovered) };
}

type Opened = Omit<GroupDisk, "cold" | "repair">;

async function openBoth(
  { places, heldBytes = Infinity }: GroupDiskOptions,
  events: LogWriterEvents,
): Promise<Opened> {
  const snapshots = await FileSnapshotStore.open(places.snapshots);
  const snapshot = snapshots.latest();
  const after = { index: snapshot?.index ?? 0, term: snapshot?.term ?? 0 };
  const { writer, recovered } = await openLog({ ...places.log, after, heldBytes }, events);
  return { snapshots, snapshot, writer, recovered };
}

function stateOf(options: GroupDiskOptions, recovered: RecoveredLog): RepairState {
  const { fileSystem, places } = options;
  const open = openRepair(fileSystem, places);
  if (open === null) return new RepairState(options, null);
  const { floor, damages } = open;
  if (floor !== "lost") return new RepairState(options, { floor, damages });
  const term = recovered.hardState?.term ?? 0;
  return new RepairState(options, { floor: renewNote(fileSystem, places, term), damages });
}

/** Quarantines a diverged state, which is then fetched from the other nodes. The end of the log becomes the floor. */
function dropDistrustedState(options: GroupDiskOptions): void {
  const { fileSystem, places, logger, dataDirectory, hasPeers } = options;
  if (!isStateDistrusted(fileSystem, dataDirectory)) return;
  const reason = "the state of this node diverged from the majority";
  const damage = { file: places.snapshots.directory, offsetBytes: 0, reason };
  if (!hasPeers) {
    throw new StorageError(
      "damaged",
      `${reason}, and no other node has a copy: nothing was changed`,
      { place: damage },
    );
  }
  const plan = planEmptyLog(fileSystem, places, damage);
  if (plan.kept === null) throw pastUnknown(plan, null);
  carryOutRepair(fileSystem, places, { ...plan, kept: plan.kept });
  endDistrust(fileSystem, dataDirectory);
  logger.error(
    { floor: plan.floor },
    "the state of this node diverged from the majority: it was quarantined and will be fetched " +
      "from the other nodes",
  );
}

function pastUnknown({ damages }: RepairPlan, cause: StorageError | null): RepairError {
  const [first] = damages;
  return new RepairError(
    "PAST_UNKNOWN",
    `This node's vote is unknown because its log and vote record are corrupt (${first?.file}, ` +
      `byte offset ${first?.offsetBytes}: ${first?.reason})`,
    { cause },
  );
}

function repair(options: GroupDiskOptions, cause: StorageError): void {
  const { fileSystem, places, logger, hasPeers } = options;
  const plan = planRepair(fileSystem, places, cause);
  const { kept, floor } = plan;
  if (!hasPeers && (kept === null || floor !== null)) throw cause;
  for (const damage of plan.damages) logger.error(damage, "data on disk is corrupt");
  if (kept === null) throw pastUnknown(plan, cause);
  carryOutRepair(fileSystem, places, { ...plan, kept });
  logger.error(
    { keptEntries: kept.entries.length, snapshotIndex: kept.after.index, floor },
    floor === null
      ? "corrupt data on disk was repaired, and nothing that this node acknowledged is " +
          "missing. The corrupt files were renamed"
      : "corrupt data on disk was repaired: the missing entries will be fetched from the other " +
          "nodes, and until then this node cannot be the leader. The corrupt files were renamed",
  );
}
