/**
 * The replica's interface to its peers: mutual TLS in production, and a virtual network in the simulator. Messages are one-way and may be
 * lost or delayed, and Raft messages may also be duplicated. A forward and its refusal must arrive at most once, or a refusal would not
 * prove that the batch was not appended (DESIGN.md).
 */
import type {
  Index,
  Message,
  NodeId,
  SnapshotChunk,
  SnapshotMeta,
  SnapshotSource,
} from "@ferrite/raft";
import type { ColdSegment } from "@ferrite/storage";
import type { EntryPool } from "../../engine/state-machine/entry-pool.ts";
import type { SkipMessage } from "./safe-mode/skip-votes.ts";

/**
 * - `transfer`: moves leadership to `target`, or for null to the most up-to-date voter. Writes wait meanwhile.
 * - `stepDown`: the leader steps down at once.
 * - `cancel`: aborts a transfer in progress.
 */
export type LeadershipOperation =
  | { readonly kind: "transfer"; readonly target: NodeId | null }
  | { readonly kind: "stepDown" }
  | { readonly kind: "cancel" };

/** The leader's response to a request. */
export type LeadershipResponse =
  | "accepted"
  /** The node that received the request is not the leader. */
  | "notLeader"
  /** The target, or any other voter, cannot take over now. */
  | "nobody"
  /** A transfer is already in progress. */
  | "underWay"
  /** There is nothing to cancel. */
  | "nothing";

export type PeerPayload =
  | { readonly kind: "raft"; readonly message: Message }
  /** A complete batch of writes from the clients' node, for the leader to append (engine/state-machine/batch.ts). */
  | { readonly kind: "forward"; readonly batch: Uint8Array }
  /** The receiver did not append the forwarded batch. */
  | {
      readonly kind: "forwardRefused";
      readonly incarnation: number;
      readonly sequence: number;
      /** "gap" means that an earlier batch was lost or refused. */
      readonly reason: "notLeader" | "busy" | "noSpace" | "gap";
    }
  /** WAIT on a follower: how many nodes have the log up to `index`? */
  | {
      readonly kind: "copiesQuery";
      readonly requestId: number;
      readonly index: number;
      readonly wanted: number;
      readonly timeoutMs: number;
    }
  | { readonly kind: "copiesAnswer"; readonly requestId: number; readonly count: number }
  /** Asks the leader to reply once every member in contact with it has applied `index`. The sender has applied it. */
  | { readonly kind: "settleQuery"; readonly requestId: number; readonly index: number }
  | { readonly kind: "settleAnswer"; readonly requestId: number }
  /** The leader asks a member to report when it has applied `index`. */
  | { readonly kind: "appliedQuery"; readonly index: number }
  /** Confirms an ACL change: the sender has applied the log up to `index`, or refuses all clients until it has. */
  | { readonly kind: "appliedAnswer"; readonly index: number }
  /** Asks the leader for a leadership change, to be attempted for `timeoutMs` (transfer-requests.ts). */
  | {
      readonly kind: "leadershipAsk";
      readonly requestId: number;
      readonly operation: LeadershipOperation;
      readonly timeoutMs: number;
    }
  | {
      readonly kind: "leadershipAnswer";
      readonly requestId: number;
      readonly answer: LeadershipResponse;
    }
  /** The sender's wall clock (majority-clock.ts). Sent only to peers that support it. */
  | { readonly kind: "wallClock"; readonly wallMs: number }
  | LeaseRequest
  | LeaseGrant
  | SkipMessage
  | DelegationMessage
  | EvictionWord
  | SegmentMessage
  | MessageWord;

/**
 * A follower requests or releases a read lease (reads/DESIGN.md). Its requests are ordered by `incarnation`, which
 * increases with every start of the follower, and then by `sequence`.
 */
export interface LeaseRequest {
  readonly kind: "leaseRequest";
  readonly incarnation: number;
  readonly sequence: number;
  readonly isRelease: boolean;
}

/** The leader's reply to the request with this incarnation and sequence. */
export interface LeaseGrant {
  readonly kind: "leaseGrant";
  readonly incarnation: number;
  readonly sequence: number;
  /** The holder must apply this index before it reads. */
  readonly index: Index;
  /** Counted from the request. 0 refuses or revokes the lease. */
  readonly durationMs: number;
}

/** Pub/Sub traffic, which bypasses the log. Sent only to peers that support it. */
export interface MessageWord {
  /**
   * messages            messages published on the sender, in order
   * receivers           the number of clients that received each message
   * subscriptionsAsk    a query for the receiver's subscriptions
   * subscriptionsTell   the reply to that query
   */
  readonly kind: "messages" | "receivers" | "subscriptionsAsk" | "subscriptionsTell";
  /** Increases with each request of a process. A reply repeats the ID of its request. */
  readonly requestId: number;
  /** Encoded and decoded by server/pubsub/. */
  readonly bytes: Uint8Array;
}

/** Eviction messages (eviction/). Sent only once an eviction policy is committed, which implies that all members support them. */
export type EvictionWord =
  /** To the leader: the sender's maxmemory, which it has nearly reached. */
  | { readonly kind: "memoryLimit"; readonly bytes: number }
  /** The same once the cluster has a maxmemory (feature level 13): the lower limit that the sender's memory allows. */
  | { readonly kind: "memoryCapacity"; readonly bytes: number }
  /** To the leader, from feature level 12: cold values that the sender reads often (promoter.ts). */
  | { readonly kind: "popularValues"; readonly report: Uint8Array }
  /** The leader asks how recently or often these keys were used on the receiver (usage-query.ts). */
  | { readonly kind: "useQuestion"; readonly requestId: number; readonly question: Uint8Array }
  /** `answer` is empty if the query could not be evaluated. */
  | { readonly kind: "useAnswer"; readonly requestId: number; readonly answer: Uint8Array };

/** Messages that fetch segments of cold values (tiering/). A cluster has segments only once all members support them. */
export type SegmentMessage = SegmentRead | SegmentBytes;

export interface SegmentRead extends ColdSegment {
  readonly kind: "segmentRead";
  readonly requestId: number;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

export interface SegmentBytes {
  readonly kind: "segmentBytes";
  readonly requestId: number;
  /** "dropped" means that the segment has left the sender's state, and that its file is deleted. */
  readonly state: "here" | "missing" | "dropped";
  readonly data: Uint8Array;
}

/** Messages of a snapshot transfer that the leader directs and a follower serves (snapshots/snapshot-sources.ts). */
export type DelegationMessage =
  /** The leader asks whether the receiver can serve `to` a snapshot at `minimumIndex` or later. */
  | {
      readonly kind: "snapshotAsk";
      readonly requestId: number;
      readonly to: NodeId;
      readonly minimumIndex: Index;
      /** The receiver should take a snapshot if it has no suitable one. */
      readonly mayTake: boolean;
    }
  | { readonly kind: "snapshotOffer"; readonly requestId: number; readonly offer: SnapshotOffer }
  /** The leader announces a chunk, whose data the receiver fetches from the source. */
  | { readonly kind: "chunkNotice"; readonly chunk: DelegatedChunk }
  /** Requests a byte range of the source's snapshot file. */
  | {
      readonly kind: "chunkRead";
      readonly requestId: number;
      /**
       * Identifies the run of the source's process that offered the snapshot. After a restart, the source serves no
       * earlier offer.
       */
      readonly incarnation: number;
      readonly index: Index;
      readonly offsetBytes: number;
      readonly lengthBytes: number;
    }
  /** The requested range. It is shorter than requested if the file no longer exists. */
  | { readonly kind: "chunkBytes"; readonly requestId: number; readonly data: Uint8Array };

export type SnapshotOffer =
  | { readonly state: "none" }
  /** The leader should ask again later. */
  | { readonly state: "beingTaken"; readonly index: Index }
  | { readonly state: "ready"; readonly meta: SnapshotMeta; readonly incarnation: number };

export type DelegatedChunk = SnapshotChunk & { readonly source: SnapshotSource };

export interface Transport {
  /** Holds the buffers of large entries. The transport retains those that it has yet to send. Without a pool, no buffer is reused. */
  readonly pool?: EntryPool;
  /**
   * Queues for sending. False when there is no link or its queue is full (the payload is dropped). The payload's
   * bytes may be kept until they are sent and must not change.
   */
  send(to: NodeId, payload: PeerPayload): boolean;
  connected(peer: NodeId): boolean;
}

export interface TransportEvents {
  /**
   * `senderTimeMs` is the sender's estimate of the leader's wall clock (logical-clock.ts) when the frame was written. Byte ranges in the payload belong to the receiver.
   */
  onPayload(from: NodeId, payload: PeerPayload, senderTimeMs: number): void;
  onConnected(peer: NodeId): void;
  /** The link broke. `refused` means that the peer's port refused the connection, so its process is gone. */
  onDisconnected(peer: NodeId, reason: { readonly refused: boolean }): void;
}
