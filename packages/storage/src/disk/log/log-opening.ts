/** Acts on the result of recovery: creates a new log, erases a torn tail, and removes obsolete segments. */
import { prepareSegment, type ActiveSegment } from "./active-segment.ts";
import { SegmentReserve } from "./segment-reserve.ts";
import { StorageError, damaged, shortError, shortageOf } from "../errors.ts";
import type { FileSystem } from "../files/file-system.ts";
import {
  firstSegmentBytes,
  segmentBytesOf,
  voteFileOptions,
  type LogOptions,
} from "./log-options.ts";
import { recoverLog, type LogPosition } from "./log-recovery.ts";
import type { RecoveredLog } from "../ports.ts";
import { segmentFileName, segmentHeaderBytes } from "../formats/segment-format.ts";
import { VoteFile, laterVote, readVotes } from "./vote-file.ts";

export interface OpenedLog {
  readonly position: LogPosition;
  readonly recovered: RecoveredLog;
}

/** The size of each write that erases a torn tail. */
const zeroPieceBytes = 1024 * 1024;

/** Throws `StorageError`. No file is modified until all have been validated. */
export function openLogDirectory(fileSystem: FileSystem, options: LogOptions): OpenedLog {
  try {
    return openOrMake(fileSystem, options);
  } catch (error) {
    const shortage = shortageOf(error);
    throw shortage === null
      ? error
      : shortError(shortage, `the log in ${options.directory}`, error);
  }
}

function openOrMake(fileSystem: FileSystem, options: LogOptions): OpenedLog {
  const segmentBytes = Math.min(segmentBytesOf(options), firstSegmentBytes);
  fileSystem.makeDirectory(options.directory);
  const recovery = recoverLog(fileSystem, options);
  const { spare } = recovery;
  const pathOf = (number: number): string => `${options.directory}/${segmentFileName(number)}`;
  const position = withVote(fileSystem, options, recovery.position);
  if (spare !== null && spare.headerTorn) {
    overwriteWithZeros(fileSystem, pathOf(spare.number), 0, segmentHeaderBytes);
  }
  if (position === null) {
    const first = makeFirstSegment(fileSystem, options, segmentBytes);
    settleVotes(fileSystem, options, first);
    return { position: first, recovered: { hardState: null, entries: [], tornTailBytes: 0 } };
  }
  settleVotes(fileSystem, options, position);
  // Sync the recovered records and overwrite a torn tail with zeros. After a process crash, an unsynced record is read back from the
  // page cache, and Raft will treat it as durable. The next record must be written over durable zeros, so that no part of a torn one is
  // ever read again. A crash during this step leaves a torn tail as before.
  const { number, endBytes } = position.active;
  overwriteWithZeros(fileSystem, pathOf(number), endBytes, endBytes + recovery.tornTailBytes);
  for (const number of recovery.voidSegments) removeSegment(fileSystem, options.directory, number);
  const { entries, left, tornTailBytes } = recovery;
  const recovered = { hardState: position.hardState, entries, tornTailBytes };
  return { position, recovered: left === undefined ? recovered : { ...recovered, left } };
}

/** Merges in the vote file, the second copy of the term and vote. After a crash, it may be one write ahead of the log. */
function withVote(
  fileSystem: FileSystem,
  options: LogOptions,
  position: LogPosition | null,
): LogPosition | null {
  const votes = voteFileOptions(options);
  if (votes === null) {
    return position;
  }
  const found = readVotes(fileSystem, votes);
  if (position === null) {
    if (found.vote !== null && found.vote.term > 0) {
      throw new StorageError(
        "segmentMissing",
        `${votes.path} holds a vote in term ${found.vote.term}, but there is no log in ${options.directory}: its ` +
          `entries are lost. Restore the whole data directory from a copy, or move it away and let the node join again`,
      );
    }
    return null;
  }
  const { hardState } = position;
  const vote = laterVote(hardState, found.vote);
  if (vote === undefined) {
    throw damaged(
      `In term ${hardState?.term} the log has a vote for ${hardState?.vote}, the vote file one for ${found.vote?.vote}`,
      { file: votes.path, offsetBytes: 0 },
    );
  }
  if (vote === null) {
    return position;
  }
  const { term, vote: candidate } = vote;
  return { ...position, hardState: { term, vote: candidate, commit: hardState?.commit ?? 0 } };
}

function settleVotes(fileSystem: FileSystem, options: LogOptions, position: LogPosition): void {
  const votes = voteFileOptions(options);
  if (votes !== null) {
    VoteFile.settle(fileSystem, votes, position.hardState ?? { term: 0, vote: null });
  }
}

function makeFirstSegment(
  fileSystem: FileSystem,
  options: LogOptions,
  sizeBytes: number,
): LogPosition {
  const reserve = new SegmentReserve(fileSystem, options.directory, 1);
  let segment: ActiveSegment | null = null;
  try {
    segment = prepareSegment(options, reserve, {
      sizeBytes,
      end: null,
      base: { baseIndex: 0, baseTerm: 0, resetsLog: false },
      hardState: null,
      keys: options.encryption ?? null,
    });
    segment.writeHeader();
  } finally {
    segment?.close();
    reserve.close();
  }
  return {
    segments: [{ number: 1, lastIndex: 0 }],
    active: segment.end,
    lastIndex: 0,
    lastTerm: 0,
    hardState: null,
    resetIndex: null,
  };
}

/** Syncs the file even if the range is empty. */
function overwriteWithZeros(
  fileSystem: FileSystem,
  path: string,
  startBytes: number,
  endBytes: number,
): void {
  const handle = fileSystem.open(path, "readWrite");
  try {
    for (let at = startBytes; at < endBytes; at += zeroPieceBytes) {
      handle.write(new Uint8Array(Math.min(zeroPieceBytes, endBytes - at)), at);
    }
    handle.sync();
  } catch (error) {
    if (shortageOf(error) !== null) {
      throw error;
    }
    throw new StorageError("deviceFailed", `Can not sync ${path}`, { cause: error });
  } finally {
    handle.close();
  }
}

/**
 * Removes a segment durably. Callers must remove the oldest first, so that a crash never leaves a gap between segments.
 * On a retry, the file may already be unlinked without the directory having been synced.
 */
export function removeSegment(fileSystem: FileSystem, directory: string, number: number): void {
  const path = `${directory}/${segmentFileName(number)}`;
  if (fileSystem.exists(path)) {
    fileSystem.remove(path);
  }
  fileSystem.syncDirectory(directory);
}
