/**
 * One member's gossip logic: when it publishes, which messages it accepts, and what it has received. It has no
 * dependency on threads or libp2p, so a hundred agents can be simulated.
 *
 * A member publishes only its own state. The signature identifies a message's author, the replicated member table
 * decides who may publish, and a message changes only its author's row.
 */
import type { NodeId } from "@ferrite/raft";
import type { MemberFacts } from "../replica/members/gossip-view.ts";
import type {
  IntroducedMember,
  GossipIntroduction,
} from "../../engine/membership/membership-ports.ts";
import { TokenBucket } from "../../platform/os/token-bucket.ts";
import { AUTHOR_MESSAGES, PAYLOAD_BYTES_MAX } from "./limits.ts";
import type {
  GossipMessage,
  GossipNetwork,
  GossipTopic,
  NetworkEvents,
  Neighbour,
} from "./network.ts";
import { decodeGossipUpdate, encodeGossipUpdate } from "./update-codec.ts";
import { isNewer } from "./updates.ts";
import type { Announcement, GossipUpdate, Stamp, Suspicion } from "./updates.ts";
import { intervalsFor } from "./intervals.ts";
import { TrickleTimer, type GossipClock } from "./trickle-timer.ts";

/** Why a member's message was dropped. */
export const DROP_REASONS = ["tooLarge", "tooMany", "malformed", "outdated", "untrue"] as const;
export type DropReason = (typeof DROP_REASONS)[number];

/** The number of times that a changed list of suspicions is republished. A non-empty list is republished indefinitely. */
const REPEATS = 3;

/** What a member has published since its process started. */
export interface MemberGossipState {
  readonly id: NodeId;
  /** The time of its last message, or null if none has arrived. */
  readonly heardAtMs: number | null;
  /** 0 until its first message. */
  readonly incarnation: number;
  readonly facts: MemberFacts | null;
  readonly suspicions: readonly Suspicion[];
  readonly hasLeft: boolean;
}

interface Author {
  readonly name: string;
  readonly rateLimit: TokenBucket;
  /** The stamp of the newest message on each topic. */
  readonly stamps: Map<GossipTopic, Stamp>;
  heard: MemberGossipState;
}

export interface GossipAgentPorts {
  readonly clock: GossipClock;
  random(): number;
  /** Requests this node's current facts, to be passed to `publishFacts`. */
  wantFacts(): void;
  /** Called when a message was accepted or the members have changed. */
  changed(): void;
}

export class GossipAgent implements NetworkEvents {
  readonly dropped: Record<DropReason, number> = {
    tooLarge: 0,
    tooMany: 0,
    malformed: 0,
    outdated: 0,
    untrue: 0,
  };
  readonly #self: { readonly id: NodeId; readonly incarnation: number };
  readonly #ports: GossipAgentPorts;
  readonly #trickle: TrickleTimer;
  /** By public key. */
  #authors: ReadonlyMap<string, Author> = new Map();
  #network: GossipNetwork | null = null;
  /** The number of neighbors that this node should be connected to. */
  neighbours = 0;
  #sequence = 0;
  #suspicions: readonly Suspicion[] = [];
  #repeats = 0;

  constructor(
    self: { readonly id: NodeId; readonly incarnation: number },
    ports: GossipAgentPorts,
  ) {
    this.#self = self;
    this.#ports = ports;
    this.#trickle = new TrickleTimer(ports, intervalsFor(1), () => this.#publishState());
  }

  begin(network: GossipNetwork): void {
    this.#network = network;
  }

  stop(): void {
    this.#trickle.stop();
    this.#network = null;
  }

  /** Updates the other members from the replicated table. */
  follow(members: readonly IntroducedMember[]): void {
    const speakers: Speaker[] = [];
    const authors = new Map<string, Author>();
    let isNew = false;
    for (const { id, name, introduction } of members) {
      if (introduction === null) continue;
      const { key } = introduction;
      const known = this.#authors.get(key);
      isNew ||= known === undefined;
      authors.set(key, known?.heard.id === id ? known : this.#newAuthor(id, name));
      speakers.push({ id, ...introduction });
    }
    this.#authors = authors;
    const neighbours = neighboursOf(this.#self.id, speakers);
    this.neighbours = neighbours.length;
    this.#network?.follow({ speakers: new Set(authors.keys()), neighbours });
    this.#trickle.setIntervals(intervalsFor(speakers.length + 1));
    if (speakers.length === 0) this.#trickle.stop();
    else if (isNew) this.#trickle.expedite();
    this.#ports.changed();
  }

  publishFacts(facts: MemberFacts): void {
    this.#publish({ topic: "facts", facts });
  }

  /** Publishes the complete list of members that do not respond to this node. */
  publishSuspicions(suspicions: readonly Suspicion[]): void {
    this.#suspicions = suspicions;
    this.#repeats = REPEATS;
    this.#publish({ topic: "suspicions", suspicions });
  }

  announce(announcement: Announcement): void {
    this.#publish({ topic: "announcements", announcement });
  }

  heard(): readonly MemberGossipState[] {
    return [...this.#authors.values()].map(({ heard }) => heard);
  }

  /** Republishes soon, because a new neighbor has missed the earlier messages. */
  onNeighbour(): void {
    this.#trickle.expedite();
  }

  onMessage(message: GossipMessage): boolean {
    const author = this.#authors.get(message.author);
    if (author === undefined) return false;
    const problem = this.#take(author, message);
    if (problem !== null) {
      this.dropped[problem]++;
      return false;
    }
    this.#ports.changed();
    return true;
  }

  /** The cheap checks come first, so that a flood costs little. */
  #take(author: Author, { topic, payload }: GossipMessage): DropReason | null {
    const nowMs = this.#ports.clock.nowMs();
    if (!author.rateLimit.take(1, nowMs)) return "tooMany";
    if (payload.length > PAYLOAD_BYTES_MAX) return "tooLarge";
    const decoded = decodeGossipUpdate(topic, payload);
    if (decoded === null) return "malformed";
    const { stamp, update } = decoded;
    const before = author.stamps.get(topic);
    if (before !== undefined && !isNewer(stamp, before)) return "outdated";
    if (update.topic === "facts" && update.facts.name !== author.name) return "untrue";
    author.stamps.set(topic, stamp);
    // A member that is new to this node probably lacks this node's state too.
    if (author.heard.heardAtMs === null) this.#trickle.expedite();
    const { incarnation } = stamp;
    author.heard = { ...author.heard, heardAtMs: nowMs, incarnation, ...changesOf(update) };
    return null;
  }

  #publishState(): void {
    this.#ports.wantFacts();
    if (this.#suspicions.length === 0 && this.#repeats === 0) return;
    this.#repeats = Math.max(0, this.#repeats - 1);
    this.#publish({ topic: "suspicions", suspicions: this.#suspicions });
  }

  #publish(update: GossipUpdate): void {
    if (this.#network === null || this.#authors.size === 0) return;
    this.#sequence++;
    const stamp = { incarnation: this.#self.incarnation, sequence: this.#sequence };
    this.#network.publish(update.topic, encodeGossipUpdate({ stamp, update }));
  }

  #newAuthor(id: NodeId, name: string): Author {
    const before = [...this.#authors.values()].find(({ heard }) => heard.id === id);
    return {
      name,
      // A member cannot reset its rate limit by changing its key.
      rateLimit: before?.rateLimit ?? new TokenBucket(AUTHOR_MESSAGES, this.#ports.clock.nowMs()),
      stamps: new Map(),
      heard: {
        id,
        heardAtMs: null,
        incarnation: 0,
        facts: null,
        suspicions: [],
        hasLeft: false,
      },
    };
  }
}

function changesOf(update: GossipUpdate): Partial<MemberGossipState> {
  if (update.topic === "facts") return { facts: update.facts };
  if (update.topic === "suspicions") return { suspicions: update.suspicions };
  return { hasLeft: true };
}

interface Speaker extends GossipIntroduction {
  readonly id: NodeId;
}

/**
 * Chooses the neighbors as in Chord: the members form a ring by ID, and each connects to those 1, 2, 4, 8 … positions
 * away in both directions. That is every member in a cluster of up to five, and 12 of 100. All members compute the same
 * pairs without communicating.
 */
function neighboursOf(selfId: NodeId, others: readonly Speaker[]): readonly Neighbour[] {
  const ring = others.toSorted((one, other) => (one.id < other.id ? -1 : 1));
  const size = ring.length + 1;
  // This node's position in the ring, which is also its successor's index in `ring`.
  const place = ring.filter(({ id }) => id < selfId).length;
  const found = new Map<string, Neighbour>();
  for (let distance = 1; distance <= size / 2; distance *= 2) {
    for (const steps of [distance, size - distance]) {
      const { id, key, address } = ring[(place + steps - 1) % ring.length];
      found.set(key, { key, address, isDialed: selfId < id });
    }
  }
  return [...found.values()];
}
