/** The replica, as commands, HTTP routes and metrics see it. */
import type { Index, NodeId, Role, Term } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { LocatedMember } from "../../membership/regions.ts";
import type { ScriptsView } from "./scripts-view.ts";
import type { ClusterSettingsView } from "./cluster-settings-view.ts";
import type { MembershipControl } from "./membership-view.ts";
import type { BackupsView } from "./backups-view.ts";
import type { ReplicaSourceView } from "./feed-view.ts";
import type { SavesView } from "./saves-view.ts";
import type { StateChecksView } from "./state-checks-view.ts";
import type { AccessState, AuditAnchors } from "./access-state.ts";
import type { DiskFacts } from "./disk-facts.ts";
import type { GossipView } from "./gossip-view.ts";
import type { LeadershipControl } from "./leadership-control.ts";
import type { LivenessView } from "./liveness-view.ts";
import type { TieringFacts } from "./tiering-facts.ts";

export type { StateVerdict } from "./state-checks-view.ts";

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

/** A request to wait until `wanted` nodes have the log up to `index`. A `timeoutMs` of 0 means no timeout. */
export interface CopiesRequest {
  readonly index: Index;
  readonly wanted: number;
  readonly timeoutMs: number;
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
  readonly membership: MembershipControl;
  /** The cluster-wide settings. */
  readonly settings: ClusterSettingsView;
  /** For INFO persistence. */
  snapshotInProgress(): boolean;
  readonly saves: SavesView;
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
  readonly leadership: LeadershipControl;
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
  readonly checks: StateChecksView;
  readonly backups: BackupsView;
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
