/**
 * Repairs a corrupt data directory so that it can be opened, without deleting anything. Each step is durable before the
 * next, so that the repair can be restarted or completed after a crash at any point:
 *
 *   1. write the repair note, which records the former end of the log (repair-note.ts)
 *   2. write the term and vote to the vote file
 *   3. quarantine corrupt snapshots
 *   4. write the salvaged entries to a new segment and rename it into the log. Its header makes all earlier
 *      segments obsolete, so this rename is the commit point
 *   5. quarantine the earlier segments
 *
 * The note stays until the log has reached the floor again (`endRepair`). Every start until then passes the floor to Raft.
 */
import type { LogPosition, Term } from "@ferrite/raft";
import { coldFileNames, isEncryptedColdFile } from "../at-rest-files.ts";
import type { StorageError } from "../errors.ts";
import { directoryOf, namesIn, type FileSystem } from "../files/file-system.ts";
import { voteFileOptions, type LogOptions } from "../log/log-options.ts";
import { segmentFileName, segmentNumberOf } from "../formats/segment-format.ts";
import { snapshotPositionOf } from "../formats/snapshot-format.ts";
import { VoteFile } from "../log/vote-file.ts";
import { endlessIndex, type RepairPaths, type RepairPlan } from "./repair-plan.ts";
import { writeRepairedSegment, type KeptLog } from "./repaired-segment.ts";
import { readRepairNote, writeRepairNote, type RepairNote } from "./repair-note.ts";

/** The outstanding state of an earlier repair. */
export interface OpenRepair {
  /**
   * The floor: the end of the log before the corruption, which the replica needs at every start. Null if no entries are
   * missing. "lost" if the note itself is corrupt; call `renewNote` once the newest term is known.
   */
  readonly floor: LogPosition | null | "lost";
  /** The corruption that was found. Empty if the note itself is corrupt. */
  readonly damages: RepairNote["damages"];
}

function directoriesOf(places: RepairPaths): readonly string[] {
  const { log, snapshots, cold, notePath } = places;
  return [log.directory, snapshots.directory, directoryOf(notePath), cold?.directory ?? []].flat();
}

/** Carries out a plan that keeps part of the log. Throws `StorageError` or system errors, and may be retried. */
export function carryOutRepair(
  fileSystem: FileSystem,
  places: RepairPaths,
  plan: RepairPlan & { readonly kept: KeptLog },
): void {
  const { kept, floor, damages } = plan;
  const firstSegment = Math.max(0, ...plan.segments) + 1;
  const number = nextQuarantine(fileSystem, directoriesOf(places));
  writeRepairNote(fileSystem, places.notePath, { floor, firstSegment, number, damages });
  const votes = voteFileOptions(places.log);
  if (votes !== null) {
    VoteFile.settle(fileSystem, votes, kept.hardState);
  }
  if (plan.damagedSnapshots.length > 0) {
    const names = plan.damagedSnapshots;
    quarantineFiles(fileSystem, places.snapshots.directory, names, number);
  }
  writeRepairedSegment(fileSystem, places.log, firstSegment, kept);
  quarantineSegments(fileSystem, places.log, { firstSegment, number });
}

/**
 * Call this at every start, before opening anything. It completes a repair that a crash interrupted, and returns the outstanding state,
 * or null if there is none.
 */
export function openRepair(fileSystem: FileSystem, places: RepairPaths): OpenRepair | null {
  const note = readRepairNote(fileSystem, places.notePath);
  if (note === null) {
    return null;
  }
  if (note === "damaged") {
    return { floor: "lost", damages: [] };
  }
  const first = `${places.log.directory}/${segmentFileName(note.firstSegment)}`;
  if (fileSystem.exists(first)) {
    quarantineSegments(fileSystem, places.log, note);
  }
  return { floor: note.floor, damages: note.damages };
}

/**
 * Replaces an unreadable note, and returns the new floor. The log may have ended at any index of the newest term, `term`, so the floor
 * is the highest such position.
 */
export function renewNote(fileSystem: FileSystem, places: RepairPaths, term: Term): LogPosition {
  const floor = { index: endlessIndex, term };
  const damage = { file: places.notePath, offsetBytes: 0, reason: "the note cannot be read" };
  const number = nextQuarantine(fileSystem, directoriesOf(places));
  const note = { floor, firstSegment: 0, number, damages: [damage] };
  writeRepairNote(fileSystem, places.notePath, note);
  return floor;
}

/** Called when the log has reached the floor. Removes the note, and the quarantined files of all but the newest repairs. */
export function endRepair(fileSystem: FileSystem, places: RepairPaths): void {
  if (fileSystem.exists(places.notePath)) {
    fileSystem.remove(places.notePath);
    fileSystem.syncDirectory(directoryOf(places.notePath));
  }
  pruneQuarantines(fileSystem, directoriesOf(places));
}

/**
 * Quarantines the log, the snapshots, the votes and `otherFiles`, so that the directory is that of a new node. Of the files of cold
 * values, it quarantines the encrypted ones, which are bound to the node's ID. The plain ones are valid on any node.
 */
export function quarantineAll(
  fileSystem: FileSystem,
  places: RepairPaths,
  otherFiles: readonly string[] = [],
): void {
  const number = nextQuarantine(fileSystem, directoriesOf(places));
  const { directory } = places.snapshots;
  const names = namesIn(fileSystem, directory).filter((name) => snapshotPositionOf(name) !== null);
  if (names.length > 0) {
    quarantineFiles(fileSystem, directory, names, number);
  }
  quarantineSegments(fileSystem, places.log, { firstSegment: Infinity, number });
  if (places.cold !== undefined) quarantineEncryptedCold(fileSystem, places.cold.directory, number);
  for (const path of [places.log.voteFile ?? places.notePath, places.notePath, ...otherFiles]) {
    const name = path.slice(path.lastIndexOf("/") + 1);
    quarantineFiles(fileSystem, directoryOf(path), [name], number);
  }
}

function quarantineEncryptedCold(fileSystem: FileSystem, directory: string, number: number): void {
  const names = coldFileNames(fileSystem, directory).filter((name) =>
    isEncryptedColdFile(fileSystem, `${directory}/${name}`),
  );
  // The directory is synced even without such files, because an interrupted attempt may have renamed them.
  if (namesIn(fileSystem, directory).length > 0) {
    quarantineFiles(fileSystem, directory, names, number);
  }
}

function quarantineSegments(
  fileSystem: FileSystem,
  log: LogOptions,
  repair: { readonly firstSegment: number; readonly number: number },
): void {
  const names = namesIn(fileSystem, log.directory).filter((name) => {
    const segment = segmentNumberOf(name);
    return segment !== null && segment < repair.firstSegment;
  });
  if (names.length > 0) {
    quarantineFiles(fileSystem, log.directory, names, repair.number);
  }
}

/** Whether an error from opening storage means corruption, as opposed to files that belong to another node or release. */
export function isDamage(error: StorageError): boolean {
  return error.code === "damaged" || error.code === "segmentMissing" || error.code === "logGap";
}

/** The number of newest repairs whose files are kept. Older files are removed when a repair ends. */
const quarantinesKeptMax = 3;

const quarantined: RegExp = /\.damaged-([0-9]+)$/;

/** The number for a new repair, which is higher than any in these directories. */
function nextQuarantine(fileSystem: FileSystem, directories: readonly string[]): number {
  const names = directories.flatMap((each) => namesIn(fileSystem, each));
  return 1 + Math.max(0, ...names.flatMap((name) => numberOf(name) ?? []));
}

/**
 * Durably renames corrupt files to `<name>.damaged-<n>`, where n is the number of the repair. They are never read
 * again, and never deleted while the node still needs data from its peers. Missing files are skipped.
 */
function quarantineFiles(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
  number: number,
): void {
  for (const name of names) {
    const path = `${directory}/${name}`;
    if (fileSystem.exists(path)) {
      fileSystem.rename(path, `${path}.damaged-${number}`);
    }
  }
  fileSystem.syncDirectory(directory);
}

/** Removes the files of all but the newest repairs. Call it only when they are no longer needed. */
function pruneQuarantines(fileSystem: FileSystem, directories: readonly string[]): void {
  const newest = nextQuarantine(fileSystem, directories) - 1;
  for (const directory of directories) {
    for (const name of namesIn(fileSystem, directory)) {
      const number = numberOf(name);
      if (number !== null && number <= newest - quarantinesKeptMax) {
        fileSystem.remove(`${directory}/${name}`);
      }
    }
  }
}

function numberOf(name: string): number | null {
  const match = quarantined.exec(name);
  return match === null ? null : Number(match[1]);
}
