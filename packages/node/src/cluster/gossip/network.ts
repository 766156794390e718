/**
 * What gossip needs of a network: signed messages that go from neighbour to neighbour until everybody has them. The real
 * one is in libp2p/; tests have a twin in memory, and one suite holds both.
 */

/** What is talked about. Each has a mesh of its own. */
export const GOSSIP_TOPICS = ["facts", "suspicions", "announcements"] as const;
export type GossipTopic = (typeof GOSSIP_TOPICS)[number];

/** Somebody to be connected with. */
export interface Neighbour {
  /** Ed25519 public key, 64 hex digits. */
  readonly key: string;
  /** host:port */
  readonly address: string;
  /** Whether this node opens the connection; if not, it waits for the other one to. */
  readonly isDialed: boolean;
}

export interface GossipGroup {
  /** Keys of all others who may speak. Nobody else is connected with, heard or told anything. */
  readonly speakers: ReadonlySet<string>;
  readonly neighbours: readonly Neighbour[];
}

export interface GossipMessage {
  /** Key of who signed it. */
  readonly author: string;
  readonly topic: GossipTopic;
  readonly payload: Uint8Array;
}

export interface NetworkEvents {
  /** Each message once, signed by a speaker. Only what is taken (true) goes on to others. */
  onMessage(message: GossipMessage): boolean;
  /** This neighbour hears what is published from now on. */
  onNeighbour(key: string): void;
}

/** Since the start. */
export interface NetworkCounters {
  readonly messagesReceived: number;
  /** Of messages and of what keeps the mesh together, without encryption and TCP. */
  readonly bytesReceived: number;
  /** Connections ended as the member sent more than it may. */
  readonly floodsEnded: number;
  /** Connections ended as the member heard nothing though connected. */
  readonly deafEnded: number;
  /** Connections refused as the other side is no member. */
  readonly strangersRefused: number;
}

export interface GossipNetwork {
  /** Public key of this node. */
  readonly key: string;
  /** Connections follow; those with who is none of the speakers any more end at once. */
  follow(group: GossipGroup): void;
  publish(topic: GossipTopic, payload: Uint8Array): void;
  /** Neighbours that hear this node now. */
  readonly hearing: number;
  readonly counters: NetworkCounters;
  close(): Promise<void>;
}
