/**
 * The network interface of gossip: signed messages that are forwarded between neighbors until all members have them.
 * The implementation is in libp2p/. Tests have an in-memory one, and one contract suite covers both.
 */

/** Each topic has its own mesh. */
export const GOSSIP_TOPICS = ["facts", "suspicions", "announcements"] as const;
export type GossipTopic = (typeof GOSSIP_TOPICS)[number];

/** A member to stay connected to. */
export interface Neighbour {
  /** Ed25519 public key, 64 hex digits. */
  readonly key: string;
  /** host:port */
  readonly address: string;
  /** Whether this node dials. Otherwise it waits for the neighbor to dial. */
  readonly isDialed: boolean;
}

export interface GossipGroup {
  /** The keys of all other members. Connections and messages from any other key are rejected. */
  readonly speakers: ReadonlySet<string>;
  readonly neighbours: readonly Neighbour[];
}

export interface GossipMessage {
  /** The key that signed the message. */
  readonly author: string;
  readonly topic: GossipTopic;
  readonly payload: Uint8Array;
}

export interface NetworkEvents {
  /** Called once for each message that a member has signed. It is forwarded only if this returns true. */
  onMessage(message: GossipMessage): boolean;
  /** The neighbor has subscribed, and receives what is published from now on. */
  onNeighbour(key: string): void;
}

/** Totals since the network was opened. */
export interface NetworkCounters {
  readonly messagesReceived: number;
  /** Includes mesh control data, but not encryption and TCP overhead. */
  readonly bytesReceived: number;
  /** Connections closed because the member exceeded its rate limit. */
  readonly floodsEnded: number;
  /** Connections closed because the member did not subscribe. */
  readonly deafEnded: number;
  /** Connections refused because the peer is not a member. */
  readonly strangersRefused: number;
}

export interface GossipNetwork {
  /** Public key of this node. */
  readonly key: string;
  /** Adjusts the connections to the group. Those of former members are closed at once. */
  follow(group: GossipGroup): void;
  publish(topic: GossipTopic, payload: Uint8Array): void;
  /** The number of neighbors that are connected and subscribed. */
  readonly hearing: number;
  readonly counters: NetworkCounters;
  close(): Promise<void>;
}
