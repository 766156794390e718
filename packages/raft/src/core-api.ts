/** The interface between the core and its driver. `RaftCore` (core.ts) implements it. */
import type { LogPosition } from "./damage-floor.ts";
import type { LogMemory } from "./packed-bytes.ts";
import type { EntriesWanted, Ready } from "./ready.ts";
import type {
  Configuration,
  Entry,
  EntryKind,
  HardState,
  Index,
  Message,
  NodeId,
  Role,
  SnapshotMeta,
  SnapshotSource,
  Term,
} from "./types.ts";

export interface RaftOptions {
  readonly id: NodeId;
  /** Seeds the randomised timeouts. Two cores with the same seed and input behave identically. */
  readonly seed: number;
  /** A follower campaigns after a random [electionTimeoutTicks, 2 * electionTimeoutTicks) ticks without a leader. */
  readonly electionTimeoutTicks: number;
  readonly heartbeatIntervalTicks: number;
  /** The limit on unacknowledged appends per follower, in messages and in bytes of entry data. */
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** The most entries that the leader holds back from a follower that the quorum does not need (spare-followers.ts). Default: 0. */
  readonly waitingEntriesMax?: number;
  /** Entry bytes in one append (at least one entry is always sent). */
  readonly appendBytesMax: number;
  /** Uncommitted entry bytes a leader holds before it refuses proposals ("overloaded"). */
  readonly uncommittedBytesMax: number;
  readonly snapshotChunkBytes: number;
  /**
   * Enables leases (lease.ts). While there are lease reads, the leader asks each follower for a promise not to vote or
   * campaign for a while. A restarted node neither votes nor campaigns for one election timeout, because it may have
   * made a promise before. Default: false.
   */
  readonly leases?: boolean;
  /** The length of the promise that a leader asks for, which a failover waits for. It defaults to its maximum, the election timeout. */
  readonly promiseTicks?: number;
  /** Whether the driver can read compacted entries back from disk (`Ready.entriesWanted`). Default: false. */
  readonly readsStoredEntries?: boolean;
  /** The allocator for the data of applied entries (packed-bytes.ts). By default, memory is allocated and garbage-collected. */
  readonly memory?: LogMemory;
  /** The state recovered from disk. For an empty disk, pass the bootstrap configuration as a snapshot at index 0, term 0. */
  readonly restored: {
    readonly hardState: HardState;
    /** The newest snapshot, or {index: 0, term: 0, configuration of the bootstrap}. */
    readonly snapshot: SnapshotMeta;
    /** The log entries after the snapshot, oldest first and without gaps. */
    readonly entries: readonly Entry[];
    /**
     * The floor: the former end of the log, if the entries between `entries` and that position were lost to corruption.
     * Null or absent for an intact log. The floor may be too high but never too low. The driver must persist it before
     * it creates the core, and pass it at every start until `floor()` has returned null. The term and vote in
     * `hardState` must be intact. Until its durable log reaches the floor, this node can vote but never campaigns.
     */
    readonly floor?: LogPosition | null;
  };
}

export type ProposeResult =
  | { readonly accepted: true; readonly index: Index; readonly term: Term }
  | {
      readonly accepted: false;
      readonly reason: "notLeader" | "transferring" | "overloaded" | "configurationPending";
      readonly leader: NodeId | null;
    };

export interface PeerProgress {
  readonly matchIndex: Index;
  readonly nextIndex: Index;
  readonly state: "probe" | "replicate" | "snapshot";
  /** Whether the leader has heard from the peer within the last election timeout. */
  readonly active: boolean;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly learner: boolean;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly vote: NodeId | null;
  readonly leader: NodeId | null;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
  readonly firstIndex: Index;
  readonly lastIndex: Index;
  readonly durableIndex: Index;
  readonly configuration: Configuration;
  /** Empty unless this node leads. */
  readonly progress: ReadonlyMap<NodeId, PeerProgress>;
  readonly transferTarget: NodeId | null;
  /** See `RaftCoreApi.floor`. */
  readonly floor: LogPosition | null;
}

export interface RaftCoreApi {
  /** One unit of time has passed. The driver decides how long a tick is (10 ms in production). */
  tick(): void;
  /**
   * Reports ticks that the driver missed because it was busy. They advance the heartbeat timer, because followers have counted them.
   * They advance no timeout, because messages that arrived meanwhile may still be unread.
   */
  missTicks(count: number): void;
  /**
   * The number of ticks (at least 1, or Infinity) until the next timer may fire: an election, a heartbeat, a step-down or a request
   * timeout. Without other input, earlier ticks only advance counters, so an idle driver may sleep until then. On waking, it must
   * deliver the elapsed ticks before any other input.
   */
  ticksUntilDue(): number;
  /** A message from a peer, or one of `messagesAfterPersist` that is addressed to this node itself. */
  step(message: Message): void;
  /** Leader only: appends an entry. The core takes ownership of `data`. */
  propose(data: Uint8Array, kind?: EntryKind): ProposeResult;
  /** Requests a read index. The result arrives under `requestId` in `Ready.reads` or `Ready.readsFailed`. */
  readIndex(requestId: number): void;
  /** Signals demand for lease reads, so that the leader requests promises for a while (lease.ts). */
  wantLease(): void;
  /**
   * The number of ticks, counted from the last one, during which no other node can lead and commit; 0 without a lease. The lease was
   * requested `leaseLengthTicks(promiseTicks)` minus this many ticks ago. Ticks lag real time after a process pause or a clock jump, so
   * the driver must check its clocks before it relies on the result.
   */
  leaseTicksLeft(): number;
  /**
   * Shares the leader's lease with `peer`. Until `removeLeaseHolder`, the leader commits only entries that `peer` has stored, commits
   * no configuration and sends no TimeoutNow. Returns false without a lease, or if `peer` has not stored `requiredIndex`.
   */
  addLeaseHolder(peer: NodeId, requiredIndex: Index): boolean;
  /** The driver calls this when `peer` has released its lease or the lease has certainly expired. */
  removeLeaseHolder(peer: NodeId): void;
  /** On the leader, the highest index that a quorum has stored, whether or not the lease holders have it; otherwise 0. */
  quorumStoredIndex(): Index;
  /** On the leader, the highest index that `peer` is known to have stored; otherwise 0. */
  storedIndexOf(peer: NodeId): Index;
  /** Sends a new commit index to one follower or to all, without waiting for the next append. */
  pushCommit(to?: NodeId): void;
  /**
   * Like `pushCommit`, but only for followers that still lack the commit index as of the previous call. Called at every tick, it sends
   * nothing while appends are flowing.
   */
  pushOverdueCommit(): void;
  /** Leader only: transfers leadership to `target`, or to the most up-to-date voter. Returns false if there is no eligible target. */
  transferLeadership(target?: NodeId): boolean;
  /**
   * Leader only: cancels the leadership transfer and accepts proposals again. Returns false if none was in progress. A target that was
   * already sent TimeoutNow may still campaign.
   */
  cancelTransfer(): boolean;
  /**
   * Sets the election priorities; unlisted nodes have `defaultPriority`. A higher priority campaigns earlier, and a leader transfers
   * leadership to a caught-up voter with a higher one. Priority 0 campaigns only as a last resort. All nodes should get the same map.
   */
  setPriorities(priorities: ReadonlyMap<NodeId, number>): void;
  /** Steps down immediately, for example after a disk failure or quorum loss. A follower ignores the call. */
  stepDown(): void;
  /** Reports a broken link to `peer`. A leader returns to probing it. A follower may campaign early if `peer` was its leader. */
  peerUnreachable(peer: NodeId): void;
  /**
   * `peer` is alive, but cannot send messages for now. This postpones a follower's election and a leader's step-down. It confirms
   * no read and renews no lease, so safety does not depend on it.
   */
  peerBusy(peer: NodeId): void;
  hasReady(): boolean;
  ready(): Ready;
  /** The log is durable up to `index`, whose entry has `term`. */
  persisted(position: { readonly index: Index; readonly term: Term }): void;
  /** The state machine has applied up to `index`. */
  applied(index: Index): void;
  /**
   * Reports that the entry at `index`, which this node proposed after its start, is committed. If the entry has the floor's term, its
   * leader appended it after everything that this node had acknowledged, so an overestimated floor is lowered to it.
   */
  ownEntryCommitted(index: Index): void;
  /** Drops entries up to `index` from memory; they must be applied. A follower that needs them gets them from disk or a snapshot. */
  compact(index: Index): void;
  /**
   * Returns entries whose buffers the application may reuse (`LogMemory.isPooled`). Each is returned once, when it is
   * applied, durable and compacted and no later Ready will contain it. Messages of earlier Readys may still refer to
   * it. Entries that are truncated or replaced by a snapshot are never returned.
   */
  takeReleased(): readonly Entry[];
  /**
   * Returns applied entries after `after`, with about `bytesMax` bytes of data but at least one entry if any exists. Returns null if
   * they are no longer in memory.
   */
  appliedEntries(after: Index, bytesMax: number): readonly Entry[] | null;
  /** The term of a compacted entry. Null if the entry is not compacted or its term is no longer known. */
  compactedTermAt(index: Index): Term | null;
  /**
   * Supplies the entries that `Ready.entriesWanted` requested: at most one append's worth, each with the term that `compactedTermAt`
   * returns. If `entries` is empty, the follower gets a snapshot.
   */
  entriesRead(wanted: EntriesWanted, entries: readonly Entry[]): void;
  /** `source` is the node that serves the file, if it is not this node. */
  snapshotAvailable(to: NodeId, meta: SnapshotMeta, source?: SnapshotSource | null): void;
  snapshotUnavailable(to: NodeId): void;
  snapshotChunkStored(meta: SnapshotMeta, nextOffsetBytes: number): void;
  snapshotInstalled(meta: SnapshotMeta): void;
  /** The configuration to record in a snapshot at `index`, which must not be before the log's snapshot index. */
  configurationAt(index: Index): Configuration;
  /** Bytes of entry data the core keeps in memory. */
  logBytes(): number;
  /** The former end of a corrupt log, until the durable log reaches it again. Null for an intact log. */
  floor(): LogPosition | null;
  status(): RaftStatus;
  role(): Role;
  leader(): NodeId | null;
  term(): Term;
  commitIndex(): Index;
  durableIndex(): Index;
  lastIndex(): Index;
  /** The term of the entry at `lastIndex`. */
  lastTerm(): Term;
}
