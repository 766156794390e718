/**
 * The core's output, as data. The driver takes one Ready at a time from `RaftCore.ready()` and carries it out.
 *
 * Contract (the order is part of the protocol; a driver that breaks it can lose acknowledged writes):
 *
 *   1. Readys are carried out in the order they were taken. Several may have disk writes in flight at once,
 *      but the disk writes of a later one never overtake those of an earlier one.
 *   2. `messages` may be sent at once, before anything is on disk (a leader's appends run beside its own disk write).
 *   3. `hardState`, `entries`: one durable write (fdatasync). When it is done, and only then:
 *        - send `messagesAfterPersist` (votes and append acknowledgements: they promise durability), then
 *        - call `RaftCore.persisted({ index, term })` with the last entry of this Ready, if it had any, and step
 *          those of `messagesAfterPersist` that are addressed to this node itself.
 *      A Ready with nothing to write still waits for the writes of those taken before it: its acknowledgements may
 *      acknowledge their entries.
 *   4. `committed` is applied in order, and `RaftCore.applied(index)` follows. It need not wait for 3: what is
 *      committed is durable on a majority.
 *   5. `reads` are served when the state machine has applied at least their index.
 */
import type {
  Entry,
  HardState,
  Index,
  Message,
  NodeId,
  Role,
  SnapshotChunk,
  Term,
} from "./types.ts";

/** A confirmed read. Every write that was acknowledged before the request is at or below `index`. */
export interface ReadState {
  readonly requestId: number;
  readonly index: Index;
}

/** A change of role, term or leader. Of several changes between two Readys, only the last is reported. */
export interface RoleChange {
  readonly role: Role;
  readonly term: Term;
  /** The leader of `term`, if known. */
  readonly leader: NodeId | null;
}

/** The leader needs a snapshot at or above `minimumIndex` for a follower that is behind the log. */
export interface SnapshotWanted {
  readonly to: NodeId;
  readonly minimumIndex: Index;
}

/** The leader needs entries from `index` on for a follower, and no longer has them in memory. */
export interface EntriesWanted {
  readonly to: NodeId;
  readonly index: Index;
}

export interface Ready {
  /**
   * Null when term and vote are unchanged since the last Ready. A new commit index alone does not cause a write: it
   * comes with the next entries, and never passes what is durable on this node.
   */
  readonly hardState: HardState | null;
  /**
   * The entries to append. If they overlap the stored log, the driver first truncates it from their first index. This is how a follower
   * overwrites the entries of a deposed leader.
   */
  readonly entries: readonly Entry[];
  readonly messages: readonly Message[];
  readonly messagesAfterPersist: readonly Message[];
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
  /** Read requests that cannot be confirmed (leadership lost, or no leader). The caller may retry. */
  readonly readsFailed: readonly number[];
  readonly roleChange: RoleChange | null;
  /**
   * Snapshot chunks from the leader, in order and without gaps for each `meta.index`. Append them to a file; a chunk at offset 0 starts
   * a new one. After each durable write, call `RaftCore.snapshotChunkStored`. After the last chunk (`done`), restore the state machine,
   * reset the log to start after the snapshot, and call `RaftCore.snapshotInstalled(meta)`. Until then, this node accepts no entries.
   * If the snapshot is corrupt, call `snapshotChunkStored(meta, 0)` to have it resent.
   */
  readonly snapshotChunks: readonly SnapshotChunk[];
  /** For each, call `RaftCore.snapshotAvailable(to, meta)` once a snapshot exists, or `snapshotUnavailable(to)`. */
  readonly snapshotsWanted: readonly SnapshotWanted[];
  /** Used only with `readsStoredEntries`. For each, call `RaftCore.entriesRead`. */
  readonly entriesWanted: readonly EntriesWanted[];
}
