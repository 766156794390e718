/** The gossip that this node has received. It is only a hint, and no replicated state depends on it. */
import type { NodeId, Role } from "@ferrite/raft";

/** The advertised `host:port` of each listener, or null if it is disabled. */
export interface ListenerAddresses {
  readonly client: string;
  readonly clientTls: string | null;
  readonly peer: string;
  readonly http: string | null;
}

export interface MemberLoad {
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** Heap and external memory of the process. */
  readonly usedBytes: number;
}

/** The facts that a member publishes about itself. */
export interface MemberFacts {
  readonly name: string;
  readonly version: string;
  /** The highest feature level that the member supports. */
  readonly featureLevel: number;
  readonly role: Role;
  readonly appliedIndex: number;
  readonly load: MemberLoad;
  /** Days until the member's first certificate expires; null if it has none. */
  readonly certificateDaysLeft: number | null;
  /** Null if the addresses did not fit into a message. */
  readonly addresses: ListenerAddresses | null;
}

/**
 * - `unknown`: the member does not gossip, or no message has arrived yet.
 * - `alive`: its messages arrive.
 * - `silent`: its messages have stopped.
 * - `left`: it announced that it is stopping.
 */
export type GossipState = "unknown" | "alive" | "silent" | "left";

export interface GossipRow {
  readonly id: NodeId;
  readonly name: string;
  readonly isSelf: boolean;
  readonly state: GossipState;
  /** The names of the members that report this one as unresponsive. */
  readonly suspectedBy: readonly string[];
  /** The age of the member's last message; null if there was none, and for this node. */
  readonly heardAgoMs: number | null;
  /** Increases whenever the member starts; null before its first message. */
  readonly incarnation: number | null;
  /** The member's gossip `host:port`; null if it has none or has not announced it. */
  readonly gossipAddress: string | null;
  readonly facts: MemberFacts | null;
}

export interface GossipView {
  /** This node's gossip `host:port`; null if gossip is off or not started yet. */
  readonly address: string | null;
  /** Describes a gossip problem for operators; null if gossip works or is off. */
  readonly problem: string | null;
  /** The number of members that receive this node's messages directly. */
  readonly neighbours: number;
  /** Returns one row per member, including this node. */
  rows(): readonly GossipRow[];
}

export const GOSSIP_OFF: GossipView = {
  address: null,
  problem: null,
  neighbours: 0,
  rows: () => [],
};
