/**
 * Staggers the members' snapshots, so that they do not take them at the same time.
 *
 *   log            0 . . . . . . . P . . . . . . . 2P . . .      three members, P bytes between two snapshots of one
 *   turn  0        |               *               *
 *   turn  1        |          *               *
 *   turn  2        |     *               *
 *
 * Each member takes its snapshots at indexes that equal its position modulo the number of members. The index of the latest snapshot thus shows
 * whose turn it was: this member's, that of the member that sent it, or an arbitrary one if all took theirs at once. The next snapshot
 * comes earlier by the distance from that turn to this member's. The scheme needs no persistent state.
 */
import type { Configuration, Index, NodeId } from "@ferrite/raft";
import { namedIn } from "../../../engine/membership/configuration-roles.ts";

/**
 * The search for an index with the right remainder starts this many entries per member early, and covers at least `LOOK_SHARE` of the
 * threshold, because many small entries may be applied between two checks.
 */
const LOOK_ENTRIES = 8;
const LOOK_SHARE = 1 / 64;

/** A member's position in the rotation. */
export interface SnapshotTurn {
  readonly position: number;
  readonly members: number;
}

export interface LogSinceSnapshot {
  readonly latestIndex: Index;
  readonly appliedIndex: Index;
  readonly loggedBytes: number;
  /** The most that may be logged before the next snapshot begins. */
  readonly thresholdBytes: number;
}

/** Members are ordered by ID. A node that is not a member takes snapshots as if it were alone. */
export function snapshotTurn(configuration: Configuration, id: NodeId): SnapshotTurn {
  const ids = [...namedIn(configuration)].toSorted();
  const position = ids.indexOf(id);
  return position < 0 ? { position: 0, members: 1 } : { position, members: ids.length };
}

export function isSnapshotDue({ position, members }: SnapshotTurn, log: LogSinceSnapshot): boolean {
  const { latestIndex, appliedIndex, loggedBytes, thresholdBytes } = log;
  if (loggedBytes >= thresholdBytes) return true;
  if (appliedIndex % members !== position || members === 1) return false;
  const turnsAhead = (position + members - (latestIndex % members)) % members;
  const entryBytes = loggedBytes / Math.max(1, appliedIndex - latestIndex);
  const lookBytes = Math.max(LOOK_ENTRIES * members * entryBytes, LOOK_SHARE * thresholdBytes);
  const turnBytes = thresholdBytes / members;
  const dueBytes = thresholdBytes - turnsAhead * turnBytes;
  return loggedBytes >= dueBytes - Math.min(lookBytes, turnBytes / 2);
}
