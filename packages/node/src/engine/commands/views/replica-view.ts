/** What the edge (commands, HTTP, metrics) may know of the replica. */
import type { Index, NodeId, Role, Term } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { ScriptsView } from "./scripts-view.ts";
import type { ClusterSettingsView } from "./cluster-settings-view.ts";
import type { MembershipControl } from "./membership-view.ts";
import type { BackupsView, SendRdb } from "./backups-view.ts";
import type { SavesView } from "./saves-view.ts";
import type { StateChecksView } from "./state-checks-view.ts";
import type { AccessState, AuditAnchors } from "./access-state.ts";
import type { DiskFacts } from "./disk-facts.ts";
import type { GossipView } from "./gossip-view.ts";
import type { LeadershipControl } from "./leadership-control.ts";
import type { LivenessView } from "./liveness-view.ts";

export type { StateVerdict } from "./state-checks-view.ts";

export interface MemberView {
  readonly id: NodeId;
  readonly name: string;
  readonly peerAddress: string;
  /** host:port where clients reach it, as the member announced it. */
  readonly clientAddress: string;
  readonly learner: boolean;
  readonly isSelf: boolean;
  readonly isLeader: boolean;
  /** Is the link to it up (always true for the node itself). */
  readonly connected: boolean;
  /** Leader only: how far it is known to have the log; null elsewhere. */
  readonly matchIndex: Index | null;
}

/** For how many copies of the log up to `index` to wait, and how long; 0: without end. */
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
  /** Since this node started. */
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
  /** First index that is not only in a snapshot. */
  firstIndex(): Index;
  snapshotIndex(): Index;
  logBytes(): number;
  members(): readonly MemberView[];
  /** What members tell each other besides the log. */
  readonly gossip: GossipView;
  /** Which members answer this node's pings. */
  readonly liveness: LivenessView;
  /** Members, their changes and the feature level of the cluster. */
  readonly membership: MembershipControl;
  /** What the cluster has agreed on. */
  readonly settings: ClusterSettingsView;
  /** Where the snapshot of this node stands, for INFO persistence. */
  snapshotInProgress(): boolean;
  readonly saves: SavesView;
  /** Whether this node, when it leads, removes keys whose time is up also when nobody asks for them (DEBUG). */
  expiresActively: boolean;
  /** Bytes of snapshots that other nodes got from this one, since its start. */
  snapshotBytesSent(): number;
  /** Of entries that were read from the disk for followers. */
  logBytesRead(): number;
  /** The keyspace, for reading only. */
  readonly keyspace: KeyspaceApi;
  /** The same. */
  readonly scripts: ScriptsView;
  /** How many changes of keys this node has applied: a moment, for who watches keys. */
  keyChanges(): number;
  /** The memory of this node's search indexes. It counts towards `maxmemory`. */
  searchIndexBytes(): number;
  /** The users, to be asked and changed. */
  readonly access: AccessState;
  readonly anchors: AuditAnchors;
  /** Who leads, and wishes about it. */
  readonly leadership: LeadershipControl;
  /** This node's view of the leader's clock, in Unix ms. */
  logicalNowMs(): number;
  /** That less this node's wall clock. */
  clockOffsetMs(): number;
  leases(): LeaseFacts;
  /** Ms since this node last heard a leader; 0 on the leader itself, Infinity if it never did. */
  leaderSilenceMs(): number;
  /** What acl-max-staleness-ms bounds: this node knows the users up to so many ms ago; Infinity: not since its start. */
  aclStalenessMs(): number;
  /** After a start, or when its keys have made room for a snapshot: it may lack what clients have seen of it before. */
  isCatchingUp(): boolean;
  /** Comparisons of the members' states. */
  readonly checks: StateChecksView;
  /** Snapshots that are held for who takes a backup. */
  readonly backups: BackupsView;
  readonly sendRdb: SendRdb;
  /** Whether the log's disk answers, and whether it was damaged. */
  disk(): DiskFacts;
  /** Null when the node can take writes now; otherwise the error a write would get. */
  writeRefusal(): string | null;
  /**
   * How many other nodes have everything up to `index`: answered at once when it is `wanted` or more, else when it is
   * or at the deadline (0 = none). The returned function gives up.
   */
  waitForCopies(request: CopiesRequest, done: (count: number) => void): () => void;
  /** The same at once, as far as this node knows. */
  countCopies(index: Index): number;
  /** As `waitForCopies` for the disk of this node: 1 once it has everything up to `index`, else 0 at the deadline. */
  waitForDisk(request: CopiesRequest, done: (count: number) => void): () => void;
}
