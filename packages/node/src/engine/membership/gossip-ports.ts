/** How members come to know each other's gossip keys: each says its own on its mutual-TLS links, and nobody another's. */
import type { NodeId } from "@ferrite/raft";

/** What a node says of its gossip. */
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
