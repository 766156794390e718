/** The initial members of a cluster and a node's identity, as stored on disk. */
import type { NodeId } from "@ferrite/raft";

export interface Member {
  readonly id: NodeId;
  /** The configured name, unique in the cluster; certificates are checked against it. */
  readonly name: string;
  /** host:port of the peer listener. A hint: it may change at every start. */
  readonly peerAddress: string;
  /** host:port where clients reach the node; a hint. */
  readonly clientAddress: string;
}

/** Fixed when the cluster is formed, and fsynced before the first vote. */
export interface Genesis {
  readonly clusterId: string;
  /** Sorted by name. */
  readonly members: readonly Member[];
}

/** Created once per data directory. */
export interface NodeIdentity {
  readonly id: NodeId;
  readonly name: string;
}
