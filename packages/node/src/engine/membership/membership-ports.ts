/** Between the membership of the replicated state, the links to other nodes, and the leader's view of them. */
import type { NodeId } from "@ferrite/raft";
import type { Member } from "./member.ts";

/** A node that is none of the members and proved by its certificate that it owns its name. */
export interface JoinRequest {
  readonly id: NodeId;
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly tlsAddress: string | null;
  readonly featureLevel: number;
  readonly version: string;
  /** It has shown the join-token: it needs no invitation. */
  readonly hasJoinToken: boolean;
}

/** Whom the links are for, from the replicated state; said again whenever it changes. */
export interface LinkedMembers {
  /** All that the records name, this node too. Of two disks of one name the newer one. */
  readonly members: readonly Member[];
  /** Names whose new disks are heard (JoinRequest) and kept waiting; "anybody" lets every name of the token and authority ask. */
  readonly welcome: readonly string[] | "anybody";
  /** Disks that were members and are none any more: told so, once and for all. */
  readonly removed: readonly NodeId[];
  /** Nodes that do not support the cluster's level are refused. */
  readonly featureLevel: number;
  /** The node has not caught up since its start: who is missing here may be a member. */
  readonly isBehind?: boolean;
}

/** What the links do for the membership. Implemented by the peer network. */
export interface MemberLinks {
  setMembers(linked: LinkedMembers): void;
  /** Called with every hello of a node that asks to join, again on every new link. */
  onJoinRequest(listener: (request: JoinRequest) => void): void;
  /** Called once when a member of this node's cluster says that this node's disk was removed. */
  onRemoved(listener: (text: string) => void): void;
  /** The highest level that the node said it supports on its link; null when there is none. */
  featureLevelOf(id: NodeId): number | null;
}

/**
 * How members come to know each other's gossip keys: each says its own on its mutual-TLS links, and nobody another's.
 * What a node says of its gossip.
 */
export interface GossipIntroduction {
  /** Its Ed25519 public key, made at this start: 64 hex digits. */
  readonly key: string;
  /** Its node id, signed with the key: nobody can say that another's key is its own. 128 hex digits. */
  readonly proof: string;
  /** host:port at which the others reach it. */
  readonly address: string;
}

export interface IntroducedMember {
  readonly id: NodeId;
  readonly name: string;
  /** Null: it takes no part, or has not said so yet. */
  readonly introduction: GossipIntroduction | null;
}

/** Implemented by the peer network. */
export interface GossipIntroductions {
  /** Tells the others what this node's gossip is from now on. */
  introduce(own: GossipIntroduction | null): void;
  /**
   * Called at once, and whenever it changes, with all members of the replicated table but this node. What a member said
   * last stays while its links are down.
   */
  onIntroduced(listener: (members: readonly IntroducedMember[]) => void): void;
}
