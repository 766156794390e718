/**
 * The protocol's types: persistent state, configurations and messages.
 * Names are those of the Raft paper (Ongaro, Ousterhout 2014) and of Ongaro's thesis.
 */

/** A voter's identity: a UUID made together with its disk. A name or an address is never an identity. */
export type NodeId = string;

/** A Raft term. Each election increments it. */
export type Term = number;

/** A position in the log; the first entry has index 1, 0 means "before the log". */
export type Index = number;

/** The kinds are numbers because they are encoded as one byte on disk and on the wire. */
export const EntryKind = {
  /** Bytes for the state machine. */
  Normal: 0,
  /** Appended by every new leader to commit the entries of earlier terms (paper, section 8). */
  NoOp: 1,
  /** A new configuration, encoded by `encodeConfiguration`. It takes effect as soon as it is appended. */
  Configuration: 2,
} as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/** A log entry. `data` is shared, not copied, and must never be modified after it is passed to the core. */
export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** The state that must survive a crash, besides the log (paper, figure 2, "persistent state"). */
export interface HardState {
  readonly term: Term;
  /** The candidate that this node voted for in `term`, or null. */
  readonly vote: NodeId | null;
  /** A hint that shortens recovery; the only field that may be lost without harm. */
  readonly commit: Index;
}

/**
 * The cluster membership. While `votersOutgoing` is not empty, the configuration is joint: a decision needs a majority of `voters` and
 * a majority of `votersOutgoing` (thesis, section 4.3).
 */
export interface Configuration {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Voters of the outgoing half that become learners when the joint phase is left. */
  readonly learnersNext: readonly NodeId[];
}

/** Identifies a snapshot of the state after applying the entry at `index`, which has `term`. */
export interface SnapshotMeta {
  readonly index: Index;
  readonly term: Term;
  /** The configuration in force at `index`. */
  readonly configuration: Configuration;
  /** Length of the snapshot's bytes as they are sent. */
  readonly sizeBytes: number;
}

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term; for a pre-vote request the term it would campaign in. */
  readonly term: Term;
}

export interface VoteRequest extends Envelope {
  readonly kind: "voteRequest" | "preVoteRequest";
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /** Set after TimeoutNow. The leader asked for this election, so voters respond even though they have a live leader. */
  readonly transfer: boolean;
}

export interface VoteResponse extends Envelope {
  readonly kind: "voteResponse" | "preVoteResponse";
  readonly granted: boolean;
}

export interface AppendRequest extends Envelope {
  readonly kind: "append";
  readonly previousIndex: Index;
  readonly previousTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: Index;
}

export interface AppendResponse extends Envelope {
  readonly kind: "appendResponse";
  readonly success: boolean;
  /** On success: the highest index known to match and to be durable at the follower. */
  readonly matchIndex: Index;
  /**
   * Set only on a rejection: the follower lost entries to corruption, and its durable log ends at `matchIndex` regardless of earlier
   * acknowledgements. The leader lowers its match index and resends the rest.
   */
  readonly lowersMatch?: true;
  /** On rejection: the `previousIndex` that did not match. */
  readonly rejectedIndex: Index;
  /** On rejection: the largest (index, term) of the follower's log that may still match (fast back-off). */
  readonly hintIndex: Index;
  readonly hintTerm: Term;
}

/** The leader's request for a promise not to vote, on which its lease is based (lease.ts). */
export interface LeaseOffer {
  /** The leader's tick count when it sent the request. Always above 0. */
  readonly tick: number;
  /** The requested duration of the promise, in the follower's ticks. */
  readonly promiseTicks: number;
}

export interface Heartbeat extends Envelope {
  readonly kind: "heartbeat";
  /** min(commit, matchIndex of the receiver): never beyond what the receiver is known to hold. */
  readonly commit: Index;
  /** The number of the newest batch of ReadIndex requests that the leader wants confirmed, or 0. The response echoes it. */
  readonly readRound: number;
  /** Absent while there are no lease reads. */
  readonly lease?: LeaseOffer;
}

export interface HeartbeatResponse extends Envelope {
  readonly kind: "heartbeatResponse";
  readonly readRound: number;
  /** The tick of the lease offer that this node accepts. Absent if it makes no promise. */
  readonly leaseTick?: number;
}

/**
 * The node that serves a snapshot in place of the leader. Snapshot files for the same index can differ between nodes, and on one node
 * across a restart.
 */
export interface SnapshotSource {
  readonly node: NodeId;
  /** Increases with every start of that node. */
  readonly incarnation: number;
}

/**
 * A chunk of a snapshot. The core leaves `data` empty, and the driver fills it with `lengthBytes` bytes from `offsetBytes` of the
 * snapshot before sending. With a `source`, the chunk is sent empty, and the receiver's driver fetches the bytes from the source before
 * it steps the core.
 */
export interface SnapshotChunk extends Envelope {
  readonly kind: "snapshotChunk";
  readonly meta: SnapshotMeta;
  /** Null or absent if the sender serves its own file. */
  readonly source?: SnapshotSource | null;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
  readonly done: boolean;
  readonly data: Uint8Array;
}

export interface SnapshotResponse extends Envelope {
  readonly kind: "snapshotResponse";
  /** The snapshot's `meta.index`. */
  readonly index: Index;
  /** The offset of the next chunk that the receiver needs, or `sizeBytes` if it has them all. */
  readonly nextOffsetBytes: number;
  /** True once the receiver has installed the snapshot and its log starts after `index`. */
  readonly installed: boolean;
}

/** The leader asks the receiver to campaign at once (thesis, section 3.10). */
export interface TimeoutNow extends Envelope {
  readonly kind: "timeoutNow";
}

/** A follower asks the leader for a read index (thesis, section 6.4). */
export interface ReadIndexRequest extends Envelope {
  readonly kind: "readIndexRequest";
  readonly requestId: number;
}

export interface ReadIndexResponse extends Envelope {
  readonly kind: "readIndexResponse";
  readonly requestId: number;
  /** 0 if the leader could not confirm its leadership. The requester must then retry. */
  readonly index: Index;
}

export type Message =
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | SnapshotChunk
  | SnapshotResponse
  | TimeoutNow
  | ReadIndexRequest
  | ReadIndexResponse;

export type Role = "follower" | "preCandidate" | "candidate" | "leader" | "learner";
