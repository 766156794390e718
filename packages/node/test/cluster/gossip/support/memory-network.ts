/**
 * An in-memory model of the gossip network on virtual time. It follows gossipsub as libp2p/guarded-gossipsub.ts
 * configures it: own messages go to all neighbours, others are forwarded along a mesh, and a heartbeat each second
 * repairs the mesh and sends IHAVE. A test checks that its traffic matches that of real nodes.
 */
import { TokenBucket } from "../../../../src/platform/os/token-bucket.ts";
import {
  GOSSIPSUB_OPTIONS,
  nameOf,
} from "../../../../src/cluster/gossip/libp2p/guarded-gossipsub.ts";
import {
  FLOOD_PENALTY_MS,
  NEIGHBOUR_BYTES,
  NEIGHBOUR_MESSAGES,
} from "../../../../src/cluster/gossip/limits.ts";
import {
  GOSSIP_TOPICS,
  type GossipGroup,
  type GossipMessage,
  type GossipNetwork,
  type GossipTopic,
  type Neighbour,
  type NetworkEvents,
} from "../../../../src/cluster/gossip/network.ts";
import type { VirtualClock } from "./virtual-clock.ts";

const { D = 0, Dlo = 0, Dhi = 0, Dlazy = 0 } = GOSSIPSUB_OPTIONS;
const HEARTBEAT_MS = 1000;
/** gossipsub's defaults: the number of heartbeats for which messages are advertised and cached. */
const ADVERTISED_HEARTBEATS = 3;
const CACHED_HEARTBEATS = 5;
const GOSSIP_FACTOR = 0.25;
const BACKOFF_MS = 60_000;

/** TCP, Noise, yamux and identify take a few round trips. */
const HANDSHAKE_TRIPS = 10;
const REDIAL_MS = 200;
const SILENT_LINK_TIMEOUT_MS = 3000;

/** The overhead of a signed message: author, sequence number, signature and key, plus their protobuf tags and lengths. */
const SIGNED_BYTES: number = 38 + 8 + 64 + 36 + 16;
const ID_BYTES = 18;
const ENTRY_BYTES = 4;

interface Wire {
  readonly message: GossipMessage;
  readonly id: string;
  /** False if the signature is forged. */
  readonly isSigned: boolean;
}

type Packet =
  | { readonly kind: "messages"; readonly wires: readonly Wire[] }
  | {
      readonly kind: "ihave" | "iwant";
      readonly topic: GossipTopic;
      readonly ids: readonly string[];
    }
  | { readonly kind: "graft" | "prune" | "subscribe"; readonly topics: readonly GossipTopic[] };

export interface HubOptions {
  readonly clock: VirtualClock;
  random(): number;
  /** Mean one-way latency. Default 1 ms. */
  readonly latencyMs?: number;
}

/** Connects the nodes of one simulation. */
export class MemoryHub {
  readonly clock: VirtualClock;
  readonly random: () => number;
  readonly #latencyMs: number;
  readonly #nodes = new Map<string, MemoryNetwork>();
  #ids = 0;

  constructor(options: HubOptions) {
    this.clock = options.clock;
    this.random = () => options.random();
    this.#latencyMs = options.latencyMs ?? 1;
  }

  open(events: NetworkEvents): MemoryNetwork {
    const key = (this.#nodes.size + 1).toString(16).padStart(64, "0");
    const node = new MemoryNetwork(this, key, events);
    this.#nodes.set(key, node);
    return node;
  }

  node(key: string): MemoryNetwork | undefined {
    return this.#nodes.get(key);
  }

  newId(): string {
    return String(this.#ids++);
  }

  tripMs(trips = 1): number {
    return trips * this.#latencyMs * (0.5 + this.random());
  }
}

export class MemoryNetwork implements GossipNetwork {
  readonly key: string;
  readonly counters = {
    messagesReceived: 0,
    bytesReceived: 0,
    floodsEnded: 0,
    deafEnded: 0,
    strangersRefused: 0,
  };
  readonly #hub: MemoryHub;
  readonly #events: NetworkEvents;
  readonly #links = new Map<string, Link>();
  readonly #mesh: Readonly<Record<GossipTopic, Set<string>>> = {
    facts: new Set(),
    suspicions: new Set(),
    announcements: new Set(),
  };
  readonly #backoff = new Map<string, number>();
  readonly #seen = new Set<string>();
  /** The messages of the last few heartbeat intervals, newest first. */
  #history: Map<string, Wire>[] = [new Map()];
  #group: GossipGroup = { speakers: new Set(), neighbours: [] };
  readonly #punished = new Map<string, number>();
  readonly #dialing = new Set<string>();
  #isClosed = false;

  constructor(hub: MemoryHub, key: string, events: NetworkEvents) {
    this.#hub = hub;
    this.key = key;
    this.#events = events;
    hub.clock.after(100, () => this.#beat());
  }

  get hearing(): number {
    return [...this.#links.values()].filter(({ isHearing }) => isHearing).length;
  }

  follow(group: GossipGroup): void {
    const before = this.#group.neighbours;
    this.#group = group;
    const isNeighbour = (key: string): boolean => group.neighbours.some((each) => each.key === key);
    for (const key of this.#links.keys()) {
      const wasDialed = before.some((each) => each.key === key && each.isDialed);
      if (!group.speakers.has(key) || (wasDialed && !isNeighbour(key))) this.cut(key);
    }
    for (const neighbour of group.neighbours) this.#dial(neighbour);
  }

  publish(topic: GossipTopic, payload: Uint8Array): void {
    this.send({ author: this.key, topic, payload });
  }

  /** Like `publish`, but the author may be forged. */
  send(message: GossipMessage): void {
    const wire = { message, id: this.#hub.newId(), isSigned: message.author === this.key };
    this.#keep(wire);
    for (const key of this.#links.keys()) this.#send(key, { kind: "messages", wires: [wire] });
  }

  /** Breaks the connection. The dialer reconnects. */
  cut(key: string): void {
    this.#forget(key);
    const other = this.#hub.node(key);
    if (other !== undefined) other.#forget(this.key);
  }

  /** Breaks the streams but not the connection, so the neighbour receives nothing more. */
  deafen(key: string): void {
    const link = this.#links.get(key);
    if (link === undefined) return;
    link.isHearing = false;
    for (const peers of Object.values(this.#mesh)) peers.delete(key);
    this.#hub.clock.after(SILENT_LINK_TIMEOUT_MS, () => {
      if (this.#links.get(key) !== link) return;
      this.counters.deafEnded++;
      this.cut(key);
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const key of this.#links.keys()) this.cut(key);
    return Promise.resolve();
  }

  #admits(key: string): boolean {
    const isPunished = (this.#punished.get(key) ?? 0) > this.#hub.clock.nowMs();
    return !this.#isClosed && this.#group.speakers.has(key) && !isPunished;
  }

  #dial(neighbour: Neighbour): void {
    const { key } = neighbour;
    if (!neighbour.isDialed || this.#links.has(key) || this.#dialing.has(key)) return;
    this.#dialing.add(key);
    this.#hub.clock.after(this.#hub.tripMs(HANDSHAKE_TRIPS), () => {
      this.#dialing.delete(key);
      if (this.#isClosed || !this.#group.neighbours.some((each) => each.key === key)) return;
      const other = this.#hub.node(key);
      if (other !== undefined && other.#admits(this.key) && this.#admits(key)) {
        this.#connect(key);
        other.#connect(this.key);
        return;
      }
      if (other !== undefined && !other.#group.speakers.has(this.key)) {
        other.counters.strangersRefused++;
      }
      this.#hub.clock.after(REDIAL_MS, () => this.#dial(neighbour));
    });
  }

  #connect(key: string): void {
    this.#links.set(key, {
      isHearing: false,
      messages: new TokenBucket(NEIGHBOUR_MESSAGES, this.#hub.clock.nowMs()),
      bytes: new TokenBucket(NEIGHBOUR_BYTES, this.#hub.clock.nowMs()),
    });
    this.#send(key, { kind: "subscribe", topics: GOSSIP_TOPICS });
  }

  #forget(key: string): void {
    if (!this.#links.delete(key)) return;
    for (const peers of Object.values(this.#mesh)) peers.delete(key);
    const neighbour = this.#group.neighbours.find((each) => each.key === key);
    if (neighbour !== undefined) this.#hub.clock.after(REDIAL_MS, () => this.#dial(neighbour));
  }

  #send(to: string, packet: Packet): void {
    const link = this.#links.get(to);
    this.#hub.clock.after(this.#hub.tripMs(), () => {
      const other = this.#hub.node(to);
      if (other !== undefined && this.#links.get(to) === link) other.#receive(this.key, packet);
    });
  }

  #receive(from: string, packet: Packet): void {
    const link = this.#links.get(from);
    if (link === undefined) return;
    const nowMs = this.#hub.clock.nowMs();
    const messages = packet.kind === "messages" ? packet.wires.length : 0;
    const bytes = bytesOf(packet);
    this.counters.messagesReceived += messages;
    this.counters.bytesReceived += bytes;
    if (!link.messages.take(Math.max(1, messages), nowMs) || !link.bytes.take(bytes, nowMs)) {
      this.counters.floodsEnded++;
      this.#punished.set(from, nowMs + FLOOD_PENALTY_MS);
      this.cut(from);
      return;
    }
    this.#act(from, link, packet);
  }

  #act(from: string, link: Link, packet: Packet): void {
    switch (packet.kind) {
      case "subscribe":
        link.isHearing = true;
        this.#events.onNeighbour(from);
        return;
      case "messages":
        for (const wire of packet.wires) this.#observe(from, wire);
        return;
      case "ihave": {
        const ids = packet.ids.filter((id) => !this.#seen.has(id));
        if (ids.length > 0) this.#send(from, { kind: "iwant", topic: packet.topic, ids });
        return;
      }
      case "iwant": {
        const wires = this.#history.flatMap((kept) =>
          packet.ids.flatMap((id) => kept.get(id) ?? []),
        );
        this.#send(from, { kind: "messages", wires });
        return;
      }
      case "graft":
        for (const topic of packet.topics) this.#mesh[topic].add(from);
        return;
      case "prune":
        for (const topic of packet.topics) {
          this.#mesh[topic].delete(from);
          this.#backoff.set(`${topic} ${from}`, this.#hub.clock.nowMs() + BACKOFF_MS);
        }
    }
  }

  #observe(from: string, wire: Wire): void {
    if (
      this.#seen.has(wire.id) ||
      !wire.isSigned ||
      !this.#group.speakers.has(wire.message.author)
    ) {
      return;
    }
    this.#seen.add(wire.id);
    if (!this.#events.onMessage(wire.message)) return;
    this.#keep(wire);
    for (const key of this.#mesh[wire.message.topic]) {
      if (key === from || key === wire.message.author) continue;
      this.#send(key, { kind: "messages", wires: [wire] });
    }
  }

  #keep(wire: Wire): void {
    this.#seen.add(wire.id);
    this.#history[0].set(wire.id, wire);
  }

  #beat(): void {
    if (this.#isClosed) return;
    for (const topic of GOSSIP_TOPICS) {
      const mesh = this.#mesh[topic];
      const isWhole = mesh.size >= Math.min(Dlo, this.#links.size) && mesh.size <= Dhi;
      if (isWhole && this.#toldIds(topic).length === 0) continue;
      const others = this.#shuffled([...this.#links.keys()].filter((key) => !mesh.has(key)));
      if (mesh.size < Dlo) {
        const nowMs = this.#hub.clock.nowMs();
        const free = others.filter((key) => (this.#backoff.get(`${topic} ${key}`) ?? 0) <= nowMs);
        for (const key of free.slice(0, D - mesh.size)) {
          mesh.add(key);
          this.#send(key, { kind: "graft", topics: [topic] });
        }
      }
      if (mesh.size > Dhi) {
        for (const key of this.#shuffled([...mesh]).slice(D)) {
          mesh.delete(key);
          this.#backoff.set(`${topic} ${key}`, this.#hub.clock.nowMs() + BACKOFF_MS);
          this.#send(key, { kind: "prune", topics: [topic] });
        }
      }
      this.#tellOthers(
        topic,
        others.filter((key) => !mesh.has(key)),
      );
    }
    this.#history = [new Map<string, Wire>(), ...this.#history].slice(0, CACHED_HEARTBEATS);
    this.#hub.clock.after(HEARTBEAT_MS, () => this.#beat());
  }

  /** Sends IHAVE to some peers outside the mesh. */
  #tellOthers(topic: GossipTopic, others: readonly string[]): void {
    const ids = this.#toldIds(topic);
    if (ids.length === 0) return;
    const count = Math.max(Dlazy, Math.floor(GOSSIP_FACTOR * others.length));
    for (const key of others.slice(0, count)) this.#send(key, { kind: "ihave", topic, ids });
  }

  #toldIds(topic: GossipTopic): readonly string[] {
    const wires = this.#history
      .slice(0, ADVERTISED_HEARTBEATS)
      .flatMap((kept) => [...kept.values()]);
    return wires.filter(({ message }) => message.topic === topic).map(({ id }) => id);
  }

  #shuffled<Value>(values: readonly Value[]): readonly Value[] {
    return values
      .map((value) => ({ value, at: this.#hub.random() }))
      .toSorted((one, other) => one.at - other.at)
      .map(({ value }) => value);
  }
}

interface Link {
  isHearing: boolean;
  readonly messages: TokenBucket;
  readonly bytes: TokenBucket;
}

function bytesOf(packet: Packet): number {
  switch (packet.kind) {
    case "messages":
      return packet.wires.reduce(
        (sum, { message }) =>
          sum + SIGNED_BYTES + nameOf(message.topic).length + message.payload.length,
        0,
      );
    case "ihave":
    case "iwant":
      return ENTRY_BYTES + nameOf(packet.topic).length + packet.ids.length * ID_BYTES;
    default:
      return packet.topics.reduce((sum, topic) => sum + ENTRY_BYTES + nameOf(topic).length, 0);
  }
}
