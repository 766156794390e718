/** What members tell each other besides the log, as this node has heard it. Hints: nothing that is agreed on depends on them. */
import type { NodeId, Role } from "@ferrite/raft";

/** host:port of each listener, as others reach it; null: there is none. */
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

/** What a member says of itself. */
export interface MemberFacts {
  readonly name: string;
  readonly version: string;
  /** The highest that it supports. */
  readonly featureLevel: number;
  readonly role: Role;
  readonly appliedIndex: number;
  readonly load: MemberLoad;
  /** Until the first of its certificates ends; null without any. */
  readonly certificateDaysLeft: number | null;
  /** Null: they did not fit into a message. */
  readonly addresses: ListenerAddresses | null;
}

/**
 * unknown    it takes no part in gossip, or was not heard yet
 * alive      it speaks
 * silent     it spoke, and does not any more
 * left       it said that it stops
 */
export type GossipState = "unknown" | "alive" | "silent" | "left";

export interface GossipRow {
  readonly id: NodeId;
  readonly name: string;
  readonly isSelf: boolean;
  readonly state: GossipState;
  /** Names of members that say that it does not answer them. */
  readonly suspectedBy: readonly string[];
  /** Since its last message; null when there was none, and for this node. */
  readonly heardAgoMs: number | null;
  /** Grows at every start of it; null when it was not heard yet. */
  readonly incarnation: number | null;
  /** host:port where it gossips; null: it does not, or has not said so. */
  readonly gossipAddress: string | null;
  readonly facts: MemberFacts | null;
}

export interface GossipView {
  /** host:port where this node gossips; null: it does not, or not yet. */
  readonly address: string | null;
  /** Why gossip is not what it should be, for people; null when it is, or is off. */
  readonly problem: string | null;
  /** Members that hear this node directly. */
  readonly neighbours: number;
  /** One for each member, this node too. */
  rows(): readonly GossipRow[];
}

export const GOSSIP_OFF: GossipView = {
  address: null,
  problem: null,
  neighbours: 0,
  rows: () => [],
};
