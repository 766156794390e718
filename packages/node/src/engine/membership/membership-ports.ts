/** Interfaces between the replicated membership and the peer network. */
import type { NodeId } from "@ferrite/raft";
import type { Member, MemberRecord } from "./member.ts";

/** A request from a non-member whose certificate proves its name. */
export interface JoinRequest extends Omit<MemberRecord, "priority"> {
  readonly region: string;
  /** The node presented the join token, so it needs no invitation. */
  readonly hasJoinToken: boolean;
}

/** The membership as the peer network needs it. It is set again on every change. */
export interface LinkedMembers {
  /** All members, including this node. Of two with one name, the newer. */
  readonly members: readonly Member[];
  /** Names that may send a `JoinRequest`. "anybody" allows every node with valid credentials. */
  readonly welcome: readonly string[] | "anybody";
  /** Former members, which are told of their removal when they connect. */
  readonly removed: readonly NodeId[];
  /** Nodes that do not support the cluster's level are refused. */
  readonly featureLevel: number;
  /** This node has not caught up since its start, so the list may lack members. */
  readonly isBehind?: boolean;
}

/** Implemented by the peer network. */
export interface MemberLinks {
  setMembers(linked: LinkedMembers): void;
  /** Called for each hello of a joining node, so again on each new link. */
  onJoinRequest(listener: (request: JoinRequest) => void): void;
  /** Called once when a member reports that this node was removed. */
  onRemoved(listener: (text: string) => void): void;
  /** The highest level that the node announced on its link; null without a link. */
  featureLevelOf(id: NodeId): number | null;
}

/** A node's gossip identity. Each member announces only its own, over its mutual-TLS links. */
export interface GossipIntroduction {
  /** The Ed25519 public key, generated at this start: 64 hex digits. */
  readonly key: string;
  /** The node ID signed with the key, so that a node cannot claim another's key: 128 hex digits. */
  readonly proof: string;
  /** host:port of its gossip listener. */
  readonly address: string;
}

export interface IntroducedMember {
  readonly id: NodeId;
  readonly name: string;
  /** Null if the member does not gossip or has not announced it yet. */
  readonly introduction: GossipIntroduction | null;
}

/** Implemented by the peer network. */
export interface GossipIntroductions {
  /** Announces this node's gossip identity to the other members. */
  introduce(own: GossipIntroduction | null): void;
  /**
   * Calls the listener now and on every change, with all other members. A member's last introduction is kept while its
   * links are down.
   */
  onIntroduced(listener: (members: readonly IntroducedMember[]) => void): void;
}

// The interface between the UDP failure detector and the mutual-TLS links, which carry the keys and addresses that
// authenticate its datagrams.

/** A node's datagram endpoint, as announced on its links. */
export interface ProbeContact {
  /** host:port, UDP. */
  readonly address: string;
  /** 32 random hex digits per start, so that datagrams from an earlier run of the node are rejected. */
  readonly session: string;
}

/**
 * The key with which all members encrypt their datagrams, created by the leader of `term`. The highest term and
 * serial wins.
 */
export interface ProbeKey {
  readonly term: number;
  readonly serial: number;
  /** `PROBE_SECRET_BYTES` random bytes, never written to disk or to a log. */
  readonly secret: Buffer;
}

export const PROBE_SECRET_BYTES = 32;

/** Implemented by the peer network. */
export interface ProbeLinks {
  /** Announces the contact to every peer, including on open links. */
  announceProbes(contact: ProbeContact): void;
  /** The member's contact; null if it takes no datagrams or is not connected. */
  probeContactOf(id: NodeId): ProbeContact | null;
  /** Bytes received from the member; null without a link. Any change shows that it is alive. */
  heardBytes(id: NodeId): number | null;
  /** Restarts the link's stall timer, because the member is known to be busy. */
  excuseStall(id: NodeId): void;
  /** Returns false if there is no link or the member does not support probe keys. */
  sendProbeKey(to: NodeId, key: ProbeKey): boolean;
  onProbeKey(listener: (from: NodeId, key: ProbeKey) => void): void;
}
