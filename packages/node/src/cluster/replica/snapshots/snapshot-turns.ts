/**
 * When a member takes its next snapshot: after so much log as is allowed, and not while the others take theirs.
 *
 *   log            0 . . . . . . . P . . . . . . . 2P . . .      three members, P bytes between two snapshots of one
 *   place 0        |               *               *
 *   place 1        |          *               *
 *   place 2        |     *               *
 *
 * Each member takes its snapshots at indexes that leave its place as the remainder, so the index of the last one tells
 * whose turn that was: its own, or that of the member it was received from, or nobody's when all took theirs at once. The
 * way from there to the own turn is what the next one comes earlier. Nothing has to be remembered for this over a restart.
 */
import type { Configuration, Index, NodeId } from "@ferrite/raft";
import { namedIn } from "../../../engine/membership/configuration-roles.ts";

/**
 * An index with the right remainder is looked for from so many entries per member before it is time, and over this part of the
 * threshold at least: entries may be small, and many of them applied between two looks.
 */
const LOOK_ENTRIES = 8;
const LOOK_SHARE = 1 / 64;

/** The turn of one member among all. */
export interface SnapshotTurn {
  readonly place: number;
  readonly members: number;
}

export interface LogSinceSnapshot {
  readonly latestIndex: Index;
  readonly appliedIndex: Index;
  readonly loggedBytes: number;
  /** The most that may be logged before the next snapshot begins. */
  readonly thresholdBytes: number;
}

/** By the order of ids. A node that is no member takes snapshots as if it were alone. */
export function snapshotTurn(configuration: Configuration, id: NodeId): SnapshotTurn {
  const ids = [...namedIn(configuration)].toSorted();
  const place = ids.indexOf(id);
  return place < 0 ? { place: 0, members: 1 } : { place, members: ids.length };
}

export function isSnapshotDue({ place, members }: SnapshotTurn, log: LogSinceSnapshot): boolean {
  const { latestIndex, appliedIndex, loggedBytes, thresholdBytes } = log;
  if (loggedBytes >= thresholdBytes) return true;
  if (appliedIndex % members !== place || members === 1) return false;
  const turnsAhead = (place + members - (latestIndex % members)) % members;
  const entryBytes = loggedBytes / Math.max(1, appliedIndex - latestIndex);
  const lookBytes = Math.max(LOOK_ENTRIES * members * entryBytes, LOOK_SHARE * thresholdBytes);
  const turnBytes = thresholdBytes / members;
  const dueBytes = thresholdBytes - turnsAhead * turnBytes;
  return loggedBytes >= dueBytes - Math.min(lookBytes, turnBytes / 2);
}
