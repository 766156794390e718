/**
 * The gossip network on libp2p: TCP, Noise, yamux and gossipsub. It runs in the worker thread. Its private key is
 * generated at every start and never leaves that thread.
 */
import type { GossipSubComponents } from "@chainsafe/libp2p-gossipsub";
import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { generateKeyPair } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import {
  TopicValidatorResult,
  type Libp2p,
  type Message,
  type PrivateKey,
} from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { createLibp2p } from "libp2p";
import {
  GOSSIP_TOPICS,
  type GossipGroup,
  type GossipNetwork,
  type GossipTopic,
  type NetworkCounters,
  type NetworkEvents,
} from "../network.ts";
import { GOSSIPSUB_OPTIONS, nameOf, GuardedGossipSub } from "./guarded-gossipsub.ts";
import { MemberGate } from "./member-gate.ts";
import { NeighbourConnections } from "./neighbour-connections.ts";
import { NeighbourTraffic } from "./neighbour-traffic.ts";
import { keyOf } from "./peer-keys.ts";

/** The limit per connection. gossipsub uses one stream in each direction, and identify briefly uses one. */
const STREAMS_MAX = 8;
const STREAM_WINDOW_BYTES: number = 256 * 1024;
/** Above any cluster's size. */
const CONNECTIONS_MAX = 128;
/** These bound the cost of unauthenticated peers: concurrent handshakes, and handshakes per second from one address. */
const HANDSHAKES_MAX = 10;
const HANDSHAKES_PER_SECOND_MAX = 10;

interface Libp2pParts {
  readonly node: Libp2p;
  readonly pubsub: GuardedGossipSub;
  readonly gate: MemberGate;
  readonly traffic: NeighbourTraffic;
  readonly privateKey: PrivateKey;
}

export class Libp2pNetwork implements GossipNetwork {
  readonly key: string;
  /** The port that was actually bound. */
  readonly port: number;
  readonly #parts: Libp2pParts;
  readonly #connections: NeighbourConnections;

  /** Listens on an IP address; port 0 picks a free port. Rejects on failure. */
  static async open(
    listen: { readonly address: string; readonly port: number },
    events: NetworkEvents,
  ): Promise<Libp2pNetwork> {
    const gate = new MemberGate();
    const traffic = new NeighbourTraffic();
    const family = listen.address.includes(":") ? "ip6" : "ip4";
    const privateKey = await generateKeyPair("Ed25519");
    const node = await createLibp2p({
      privateKey,
      addresses: { listen: [`/${family}/${listen.address}/tcp/${listen.port}`] },
      transports: [tcp({ maxConnections: CONNECTIONS_MAX })],
      connectionEncrypters: [noise()],
      streamMuxers: [
        yamux({
          maxInboundStreams: STREAMS_MAX,
          maxOutboundStreams: STREAMS_MAX,
          maxStreamWindowSize: STREAM_WINDOW_BYTES,
        }),
      ],
      connectionGater: gate,
      connectionManager: {
        maxConnections: CONNECTIONS_MAX,
        maxIncomingPendingConnections: HANDSHAKES_MAX,
        inboundConnectionThreshold: HANDSHAKES_PER_SECOND_MAX,
        reconnectRetries: 0,
      },
      // `NeighbourConnections` detects more failures, and needs no pings.
      connectionMonitor: { enabled: false },
      services: {
        identify: identify({ agentVersion: "ferrite" }),
        pubsub: (components: GossipSubComponents) =>
          new GuardedGossipSub(components, GOSSIPSUB_OPTIONS, (from, size) =>
            traffic.take(from, size),
          ),
      },
    });
    const { pubsub } = node.services;
    return new Libp2pNetwork({ node, pubsub, gate, traffic, privateKey }, events);
  }

  private constructor(parts: Libp2pParts, events: NetworkEvents) {
    const { node, pubsub, gate, traffic } = parts;
    this.#parts = parts;
    this.key = keyOf(node.peerId) ?? "";
    this.port = node.getMultiaddrs()[0]?.nodeAddress().port ?? 0;
    this.#connections = new NeighbourConnections({
      node,
      pubsub,
      gate,
      topic: nameOf("facts"),
      onSubscribed: (key) => events.onNeighbour(key),
    });
    traffic.onFlood = (key) => {
      gate.ban(key);
      this.#connections.end(key);
    };
    for (const topic of GOSSIP_TOPICS) {
      pubsub.topicValidators.set(nameOf(topic), (_, message) =>
        this.#validate(topic, message, events)
          ? TopicValidatorResult.Accept
          : TopicValidatorResult.Ignore,
      );
      pubsub.subscribe(nameOf(topic));
    }
  }

  get hearing(): number {
    return this.#connections.hearing;
  }

  get counters(): NetworkCounters {
    const { messagesReceived, bytesReceived, floodsEnded } = this.#parts.traffic;
    const { strangersRefused } = this.#parts.gate;
    const { deafEnded } = this.#connections;
    return { messagesReceived, bytesReceived, floodsEnded, deafEnded, strangersRefused };
  }

  follow({ speakers, neighbours }: GossipGroup): void {
    this.#parts.gate.follow(speakers);
    this.#parts.traffic.follow(speakers);
    this.#connections.follow(neighbours);
  }

  publish(topic: GossipTopic, payload: Uint8Array): void {
    // Gossip is best effort, and the state is published again later.
    void this.#parts.pubsub.publish(nameOf(topic), payload).catch(() => undefined);
  }

  /** Signs with this node's key, and returns hex. */
  async sign(bytes: Uint8Array): Promise<string> {
    return Buffer.from(await this.#parts.privateKey.sign(bytes)).toString("hex");
  }

  async close(): Promise<void> {
    this.#connections.close();
    await this.#parts.node.stop();
  }

  #validate(topic: GossipTopic, message: Message, events: NetworkEvents): boolean {
    if (message.type !== "signed") return false;
    const author = keyOf(message.from);
    if (!this.#parts.gate.isSpeaker(author)) return false;
    return events.onMessage({ author, topic, payload: message.data });
  }
}
