/** The replica, as commands, HTTP routes and metrics see it. */
import type { Index, NodeId, Role, Term } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { LocatedMember } from "../../engine/membership/regions.ts";
import type { ScriptsView } from "../../engine/commands/views/scripts-view.ts";
import type { ReplicatedSettings } from "./metadata/replicated-settings.ts";
import type { ReplicatedMembers } from "./members/replicated-members.ts";
import type { Backups } from "./snapshots/backups.ts";
import type { Saves } from "./snapshots/saves.ts";
import type { StateChecks } from "./checks/state-checks.ts";
import type { AccessState, AuditAnchors } from "../../security/access-state.ts";
import type { DiskFacts } from "./disk/disk-watch.ts";
import type { GossipView } from "./members/gossip-view.ts";
import type { TransferRequests } from "./members/transfer-requests.ts";
import type { LivenessView } from "./members/liveness-view.ts";
import type { TieringFacts } from "./tiering/tiering-facts.ts";
import type { CopiesRequest } from "./writes/copy-counts.ts";
import type { ClientView } from "../../security/client/client-view.ts";

/** What a client has declared with REPLCONF before it asks for the data. */
export interface ReplicaHandshake {
  /** It accepts a file that ends with a mark. Otherwise the file's length must come first. */
  readsMark: boolean;
  wantsStream: boolean;
  /** What the file may hold, of "keys" and "functions". */
  parts: readonly string[];
  /** It is `ferrite import`, which can store every type. */
  isFerrite: boolean;
  /** Only Valkey sends its version. That of a Redis replica is the setting `repl-redis-version`. */
  valkeyVersion: string | null;
  redisVersion: string;
  host: string | null;
  port: number;
}

export interface SyncRequest {
  readonly client: Pick<ClientView, "address" | "push" | "outputBufferBytes" | "close">;
  readonly handshake: ReplicaHandshake;
  /** The arguments of PSYNC, or null for SYNC. `offset` is the number of bytes that the client has. */
  readonly position: { readonly id: string; readonly offset: number } | null;
  /** False once the client has left or lost its permission. */
  readonly isWanted: () => boolean;
  /** Called once, before anything but line feeds is sent: with an error, or with null if the client becomes a replica. */
  answer(errorText: string | null): void;
}

export interface ConnectedReplica {
  readonly host: string;
  readonly port: number;
  readonly state: "wait_bgsave" | "send_bulk" | "online";
  /** The offset that it has acknowledged. */
  readonly offset: number;
  readonly silentMs: number;
}

export interface FeedFacts {
  /** Null while the cluster produces no stream. */
  readonly stream: { readonly id: string; readonly offset: number } | null;
  readonly backlogBytes: number;
  readonly backlogBytesMax: number;
  readonly replicas: readonly ConnectedReplica[];
  /** These three count since the node started. */
  readonly fullSyncs: number;
  readonly partialSyncs: number;
  /** The keys and writes that were left out because Redis has no form for them. */
  readonly skipped: number;
}

/** This node as the source of Redis replicas. */
/** This node as the source of Redis replicas, which app/export implements. */
export interface ReplicaSourceView {
  sync(request: SyncRequest): void;
  acknowledge(client: SyncRequest["client"], offset: number): void;
  /** The number of Redis replicas that follow this node. */
  readonly replicaCount: number;
  /**
   * Calls `done` once, with the number of these replicas that have all writes which this node has applied so far: when there are `wanted`
   * of them, or after `timeoutMs`. It is never called synchronously. Returns a function that cancels the wait.
   */
  awaitReplicas(wanted: number, timeoutMs: number, done: (count: number) => void): () => void;
  facts(): FeedFacts;
}

/** How far a standby node is behind the leader's commit index. */
export interface StandbyLag {
  readonly entries: number;
  readonly ms: number;
}

export interface MemberView extends LocatedMember {
  readonly id: NodeId;
  readonly name: string;
  readonly peerAddress: string;
  /** The `host:port` that the member advertises to clients. */
  readonly clientAddress: string;
  readonly isSelf: boolean;
  readonly isLeader: boolean;
  /** Whether the link to the member is up. Always true for the node itself. */
  readonly connected: boolean;
  /** The member's Raft match index on the leader; null on other nodes. */
  readonly matchIndex: Index | null;
  /** Present for a standby node. It is null except on the leader. */
  readonly standbyLag?: StandbyLag | null;
}

/** The read leases that this node grants as the leader. Members are given by name. */
export interface LeaseFacts {
  readonly holders: readonly string[];
  /** Members that get no lease at the moment, because they kept delaying commits. */
  readonly suspended: readonly string[];
  /** Counted since this node started. */
  readonly suspensionCount: number;
}

export interface ReplicaView {
  readonly nodeId: NodeId;
  readonly nodeName: string;
  readonly clusterId: string;
  role(): Role;
  term(): Term;
  leaderId(): NodeId | null;
  commitIndex(): Index;
  appliedIndex(): Index;
  lastIndex(): Index;
  /** The first index that has not been compacted. */
  firstIndex(): Index;
  snapshotIndex(): Index;
  logBytes(): number;
  members(): readonly MemberView[];
  readonly gossip: GossipView;
  readonly liveness: LivenessView;
  /** Members, their changes and the feature level of the cluster. */
  readonly membership: Pick<
    ReplicatedMembers,
    "all" | "founders" | "change" | "featureLevel" | "alarms" | "goalIndex" | "propose" | "follow"
  >;
  /** The cluster-wide settings. */
  readonly settings: Pick<
    ReplicatedSettings,
    "current" | "quotas" | "defaultConsistency" | "propose"
  >;
  /** The keys on which a read of this node, or a write of any node, is blocked. */
  awaitedKeyCount(): number;
  /** For INFO persistence. */
  snapshotInProgress(): boolean;
  readonly saves: Pick<Saves, "isSaving" | "save" | "facts">;
  /** Whether this node, as the leader, removes expired keys in the background (DEBUG SET-ACTIVE-EXPIRE). */
  expiresActively: boolean;
  /** The snapshot bytes sent to other nodes since startup. */
  snapshotBytesSent(): number;
  /** The bytes of log entries read from disk for followers. */
  logBytesRead(): number;
  /** The keyspace, for reading only. */
  readonly keyspace: KeyspaceApi;
  /** The scripts, for reading only. */
  readonly scripts: ScriptsView;
  /** The number of key changes applied on this node, which WATCH uses as a logical time. */
  keyChanges(): number;
  /** The memory of this node's search indexes. It counts towards `maxmemory`. */
  searchIndexBytes(): number;
  readonly access: AccessState;
  readonly anchors: AuditAnchors;
  readonly leadership: Pick<TransferRequests, "ask" | "isHandingOver">;
  /** This node's view of the leader's clock, in Unix ms. */
  logicalNowMs(): number;
  /** `logicalNowMs` minus this node's wall clock. */
  clockOffsetMs(): number;
  leases(): LeaseFacts;
  /** The time since the last message from a leader: 0 on the leader, and Infinity if there was none. */
  leaderSilenceMs(): number;
  /**
   * The staleness of this node's user table, which `acl-max-staleness-ms` limits. Infinity if it was not confirmed
   * since startup.
   */
  aclStalenessMs(): number;
  /**
   * True after a start, or after the keys were dropped for a snapshot: the node may lack data that it has served
   * before.
   */
  isCatchingUp(): boolean;
  /** Comparisons of the members' states. */
  readonly checks: Pick<StateChecks, "verdict" | "check">;
  readonly backups: Pick<
    Backups,
    | "begin"
    | "holdExisting"
    | "confirm"
    | "read"
    | "markStored"
    | "markArchived"
    | "end"
    | "follow"
    | "log"
  >;
  readonly source: ReplicaSourceView;
  /** Reports stalls and corruption of the log's disk. */
  disk(): DiskFacts;
  tiering(): TieringFacts;
  /** Null when the node can take writes now; otherwise the error a write would get. */
  writeRefusal(): string | null;
  /**
   * Calls `done` with the number of other nodes that have the log up to `index`, as soon as it reaches `wanted` or at
   * the timeout. Returns a function that cancels the wait.
   */
  waitForCopies(request: CopiesRequest, done: (count: number) => void): () => void;
  /** Returns the count of `waitForCopies` as currently known, without waiting. */
  countCopies(index: Index): number;
  /** Like `waitForCopies`, for this node's disk: 1 once it has the log up to `index`, or 0 at the timeout. */
  waitForDisk(request: CopiesRequest, done: (count: number) => void): () => void;
}
