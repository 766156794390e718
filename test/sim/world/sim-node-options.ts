/** The options and events of a simulated node. */
import type {
  AccessPorts,
  CommandTable,
  Genesis,
  Member,
  MemberChange,
  Replica,
  ReplicaLimits,
  ShardService,
  StateMachine,
} from "@ferrite/node/simulation";
import type { UsersChange } from "@ferrite/acl";
import type { Entry } from "@ferrite/raft";
import type { EntryMark } from "../invariants/observer.ts";
import type { Canary } from "./canary.ts";
import type { EdgeParts } from "./edge/node-edge.ts";
import type { SimLinks } from "./membership/sim-links.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";
import type { NodeTiering } from "./tiering/node-cold.ts";
import type { DiskSpeed } from "./virtual-log-writer.ts";
import type { VirtualNetwork } from "./virtual-network.ts";

export interface SimNodeEvents {
  /** An event is about to run in the node. */
  touched?(node: SimNode): void;
  logWritten(node: SimNode, entries: readonly Entry[], marks: readonly EntryMark[]): void;
  becameLeader(node: SimNode): void;
  /** A leader has stopped granting read leases to a slow follower. */
  leaseSuspended?(): void;
  applied(
    node: SimNode,
    index: number,
    mark: { readonly term: number; readonly sum: number },
  ): void;
  usersChanged(change: UsersChange, index: number): void;
  restarted(node: SimNode): void;
  trace(line: string): void;
  /** The node hit an unexpected error or a broken invariant. */
  failed(node: SimNode, error: Error): void;
  /** A disk fault failed a start, a snapshot or the log. */
  diskFailed(node: SimNode, error: Error): void;
  /** The log has failed, so the process exits. */
  ended(node: SimNode): void;
  /** The node has a new id, with a new disk or the same one. */
  identityChanged?(node: SimNode): void;
  /** A peer has revealed that the disk is an older copy, and the process has ended. */
  olderCopyFound?(node: SimNode): void;
  /** The node cannot repair its disk, and needs an operator. */
  givenUp?(node: SimNode, error: Error): void;
  /** The node has applied the end of a membership change. */
  changeEnded?(node: SimNode, change: MemberChange): void;
  /** The node was removed from the cluster and stops. */
  removed?(node: SimNode): void;
  /** The node has evicted keys. */
  evicted?(): void;
  /** The node reads log entries back from disk. */
  readsLog?(purpose: "for a follower" | "at a start"): void;
  /** Reports the progress of a disk repair. */
  repaired?(node: SimNode, what: string): void;
}

export interface SimNodeOptions {
  readonly member: Member;
  readonly genesis: Genesis;
  readonly scheduler: Scheduler;
  readonly network: VirtualNetwork;
  readonly prng: Prng;
  /** A separate generator for encryption at rest. */
  readonly atRestPrng: Prng;
  readonly table: CommandTable;
  readonly access: AccessPorts;
  readonly diskSpeed: DiskSpeed;
  readonly canary: Canary;
  readonly limits: Partial<ReplicaLimits>;
  readonly events: SimNodeEvents;
  /** See `ClusterShape`. The default is almost no delay. */
  readonly roundAfterMs?: number;
  /** If absent, the node has no server and clients call its replica directly. */
  readonly edge?: EdgeParts;
  /** Creates the shard service of one process. If absent, the cluster is unsharded. */
  readonly shards?: (replica: Replica, schedule: Pick<Scheduler, "after">) => ShardService;
  /** If absent, the node runs no membership service. */
  readonly links?: SimLinks;
  /** The highest supported feature level, read at each start. Defaults to the newest. */
  readonly featureLevel?: () => number;
  /** The keyspace's hash seed, which determines the key order, also in snapshots. */
  readonly hashSeed?: number;
  /** Fills the empty state of a node that starts as a restored cluster. */
  readonly restore?: (machine: StateMachine) => void;
  /** Absent in runs that move no values to disk. */
  readonly tiering?: NodeTiering | undefined;
  /** Generates the node id for a replaced disk. */
  readonly newId?: () => string;
}
