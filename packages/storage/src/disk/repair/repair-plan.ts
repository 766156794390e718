/**
 * Plans the repair of a corrupt data directory, without modifying it. packages/raft/DESIGN.md has the safety argument. A
 * repair needs two facts.
 *
 * The *vote* comes from the newest log record or from the vote file. If it is unknown, no repair is possible.
 *
 * The *floor* is the former end of the log, beyond which the node has acknowledged nothing. The node votes for no candidate whose log
 * is behind it. If it is unknown, it is set to the highest index of the newest term, which is too high and therefore safe.
 */
import type { Entry, Index, LogPosition } from "@ferrite/raft";
import { StorageError, type Damage } from "../errors.ts";
import { namesIn, type FileSystem } from "../files/file-system.ts";
import { voteFileOptions, type LogOptions } from "../log/log-options.ts";
import { scanCorruptLog, type LogScan, type Run } from "./log-scan.ts";
import { readRepairNote } from "./repair-note.ts";
import { verifySnapshot, type SnapshotStoreOptions } from "../snapshots/snapshot-loading.ts";
import type { Vote } from "../ports.ts";
import { withinOneSegment, type KeptLog } from "./repaired-segment.ts";
import { laterVote, readVotes } from "../log/vote-file.ts";
import { snapshotPositionOf } from "../formats/snapshot-format.ts";

/** The locations of one Raft group's files. `log.after` is ignored. */
export interface RepairPaths {
  readonly log: LogOptions;
  readonly snapshots: SnapshotStoreOptions;
  /** The files of cold values. A repair leaves them alone; only `quarantineAll` renames some. */
  readonly cold?: { readonly directory: string };
  /** The path of the repair note (repair-note.ts). */
  readonly notePath: string;
}

/** Stands for an unknown index, which must be assumed higher than any real one. */
export const endlessIndex: Index = Number.MAX_SAFE_INTEGER;

export interface RepairPlan {
  readonly damages: readonly Damage[];
  /** The numbers of the existing segments, oldest first. */
  readonly segments: readonly number[];
  readonly damagedSnapshots: readonly string[];
  /** Null if the node's vote or acknowledgements cannot be determined. It must then not continue under its ID. */
  readonly kept: KeptLog | null;
  /** The former end of the log, or null if no acknowledged entry is missing. */
  readonly floor: LogPosition | null;
}

/** `cause` is the error from opening storage. Throws `StorageError` for problems other than corruption. */
export function planRepair(
  fileSystem: FileSystem,
  places: RepairPaths,
  cause: StorageError,
): RepairPlan {
  const snapshots = scanSnapshots(fileSystem, places.snapshots);
  const after = snapshots.newest ?? { index: 0, term: 0 };
  const log = scanCorruptLog(fileSystem, { ...places.log, after });
  const found = [...snapshots.damages, ...log.damages];
  const place = { file: cause.file ?? places.log.directory, offsetBytes: cause.offsetBytes ?? 0 };
  const damages = found.length > 0 ? found : [{ ...place, reason: cause.message }];
  const plan = { damages, segments: log.segments, damagedSnapshots: snapshots.damagedNames };
  const vote = certainVote(fileSystem, places.log, log);
  // If opening failed for a reason that the scan cannot find, the scan's results cannot be trusted either.
  const isExplained = found.length > 0 || log.run === null;
  if (vote === null || !isExplained) {
    return { ...plan, kept: null, floor: null };
  }
  const floor = floorOf(log, snapshots, after, vote.term);
  const owed = owedFloor(fileSystem, places.notePath, vote.term);
  const kept = keep(log, after, vote, floor);
  const fitting = withinOneSegment(kept);
  const left = fitting.entries.length < kept.entries.length ? (kept.entries.at(-1) ?? null) : null;
  return {
    ...plan,
    kept: fitting,
    floor: furthest(furthest(floor, left && { index: left.index, term: left.term }), owed),
  };
}

/**
 * Plans for a state that cannot be trusted although the files are intact. It discards the snapshots and entries, but keeps the
 * vote and sets a floor. `damage` describes the problem.
 */
export function planEmptyLog(
  fileSystem: FileSystem,
  places: RepairPaths,
  damage: Damage,
): RepairPlan {
  const snapshots = scanSnapshots(fileSystem, places.snapshots);
  const after = snapshots.newest ?? { index: 0, term: 0 };
  const log = scanCorruptLog(fileSystem, { ...places.log, after });
  const vote = certainVote(fileSystem, places.log, log);
  const damages = [damage, ...snapshots.damages, ...log.damages];
  const plan = { damages, segments: log.segments, damagedSnapshots: snapshots.names };
  if (vote === null) {
    return { ...plan, kept: null, floor: null };
  }
  const end = { index: log.last.index ?? endlessIndex, term: log.last.term ?? vote.term };
  const owed = owedFloor(fileSystem, places.notePath, vote.term);
  const floor = furthest(furthest(end, snapshots.furthest), owed);
  const nothing = { index: 0, term: 0 };
  const empty: LogScan = { ...log, run: null };
  return { ...plan, kept: keep(empty, nothing, vote, floor), floor };
}

/**
 * Returns null if the vote is uncertain. The vote file is never older than the log, so it suffices alone. So does the log's newest
 * record, if it is readable.
 */
function certainVote(fileSystem: FileSystem, options: LogOptions, log: LogScan): Vote | null {
  const votes = voteFileOptions(options);
  const file = votes === null ? null : readVotes(fileSystem, votes);
  const { hardState } = log;
  const logVote = hardState === undefined ? null : (hardState ?? { term: 0, vote: null });
  return laterVote(logVote, file?.vote ?? null) ?? null;
}

/** Returns null if no acknowledged entry is missing. */
function floorOf(
  log: LogScan,
  snapshots: SnapshotScan,
  after: LogPosition,
  term: number,
): LogPosition | null {
  const lostSnapshot = isBehind(after, snapshots.furthest) ? snapshots.furthest : null;
  if (log.isWhole) {
    // An intact log that connects to an older snapshot, or to index 0, can replace the lost snapshot.
    const end = furthest(after, log.run?.last ?? null) ?? after;
    return isBehind(end, lostSnapshot) ? lostSnapshot : null;
  }
  const end = { index: log.last.index ?? endlessIndex, term: log.last.term ?? term };
  return furthest(end, lostSnapshot);
}

/** The floor of an unfinished earlier repair. If its note is unreadable, the highest possible floor is assumed. */
function owedFloor(fileSystem: FileSystem, notePath: string, term: number): LogPosition | null {
  const note = readRepairNote(fileSystem, notePath);
  return note === "damaged" ? { index: endlessIndex, term } : (note?.floor ?? null);
}

function isBehind(position: LogPosition, other: LogPosition | null): boolean {
  return (
    other !== null &&
    (position.term < other.term || (position.term === other.term && position.index < other.index))
  );
}

function furthest(a: LogPosition | null, b: LogPosition | null): LogPosition | null {
  return a === null || isBehind(a, b) ? b : a;
}

function keep(log: LogScan, after: LogPosition, vote: Vote, floor: LogPosition | null): KeptLog {
  const entries = log.run === null ? [] : keptEntries(log.run, log, after, vote);
  // No vote was cast in a term that is known only from a snapshot, because its log record never became durable.
  const term = Math.max(vote.term, after.term, floor?.term ?? 0);
  return {
    after,
    entries,
    hardState: {
      term,
      vote: term === vote.term ? vote.vote : null,
      // The commit index may be beyond the kept entries. If the floor is ever lost, Raft then detects the gap and refuses to start.
      commit: log.hardState?.commit ?? log.run?.commit ?? 0,
    },
  };
}

/**
 * Keeps only entries that were certainly still in the log at its end. A lost record may have overwritten part of the
 * run (the intact entries after the snapshot), but only with entries of a later term. A run that ends in the last term
 * is therefore kept entirely, and any other up to its commit index.
 */
function keptEntries(run: Run, log: LogScan, after: LogPosition, vote: Vote): readonly Entry[] {
  if (run.last.index < after.index || run.contradictsSnapshot) {
    return [];
  }
  const lastTerm = log.last.term ?? vote.term;
  const isSettled = log.isWhole || run.last.term === lastTerm;
  return isSettled ? run.entries : run.entries.filter((entry) => entry.index <= run.commit);
}

// Classifies the snapshots in a directory as intact or corrupt, without modifying them.

export interface SnapshotScan {
  /** The newest intact snapshot, or null. */
  readonly newest: LogPosition | null;
  /** The file names of all finished snapshots. */
  readonly names: readonly string[];
  /** The file names of the corrupt snapshots. */
  readonly damagedNames: readonly string[];
  readonly damages: readonly Damage[];
  /** The highest position of any snapshot, intact or not, according to the file names. */
  readonly furthest: LogPosition | null;
}

/**
 * Verifies the newest intact snapshot completely, and older ones except for their bodies. Throws `StorageError` for problems other than
 * corruption: a foreign file, an unknown version or a wrong key.
 */
export function scanSnapshots(fileSystem: FileSystem, options: SnapshotStoreOptions): SnapshotScan {
  const { directory } = options;
  const names = namesIn(fileSystem, directory);
  const finished = names.filter((name) => snapshotPositionOf(name) !== null).toReversed();
  let newest: LogPosition | null = null;
  const damagedNames: string[] = [];
  const damages: Damage[] = [];
  for (const name of finished) {
    const file = `${directory}/${name}`;
    const damage = snapshotDamage(fileSystem, { ...options, file, body: newest === null });
    if (damage === null) {
      newest ??= snapshotPositionOf(name);
    } else {
      damagedNames.push(name);
      damages.push(damage);
    }
  }
  const last = snapshotPositionOf(finished[0] ?? "");
  return { newest, names: finished, damagedNames, damages, furthest: last };
}

function snapshotDamage(
  fileSystem: FileSystem,
  snapshot: Parameters<typeof verifySnapshot>[1],
): Damage | null {
  try {
    verifySnapshot(fileSystem, snapshot);
    return null;
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== "damaged") {
      throw error;
    }
    return {
      file: error.file ?? snapshot.file,
      offsetBytes: error.offsetBytes ?? 0,
      reason: "the snapshot does not match its checksums",
    };
  }
}
