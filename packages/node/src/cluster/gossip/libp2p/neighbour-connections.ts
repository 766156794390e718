/**
 * Maintains the connections to the neighbors. Only one side of each pair dials, so dials never cross. A connection is
 * healthy only once the neighbor is subscribed: it may still reject a successful dial, and a connection with broken
 * streams stays open forever. A connection that stays unsubscribed is closed and dialed again.
 */
import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import type { GossipSub } from "@chainsafe/libp2p-gossipsub";
import type { Libp2p, PeerId } from "@libp2p/interface";
import { multiaddr, type Multiaddr } from "@multiformats/multiaddr";
import { parseHostPort } from "../../../config/host-port.ts";
import type { Neighbour } from "../network.ts";
import type { MemberGate } from "./member-gate.ts";
import { keyOf, peerOf } from "./peer-keys.ts";

/** The time that a connected neighbor has to subscribe. */
const SUBSCRIBE_TIMEOUT_MS = 3000;
const DIAL_TIMEOUT_MS = 3000;
const REDIAL_MS_MIN = 200;
const REDIAL_MS_MAX = 10_000;
/** The check intervals while a subscription is pending, and otherwise. */
const PENDING_CHECK_INTERVAL_MS = 50;
const CHECK_INTERVAL_MS = 5000;

interface Watched {
  neighbour: Neighbour;
  readonly peer: PeerId;
  isSubscribed: boolean;
  /** Since when the neighbor has been connected but not subscribed, or null. */
  unsubscribedSinceMs: number | null;
  isDialing: boolean;
  dialAtMs: number;
  redialMs: number;
}

export interface ConnectionParts {
  readonly node: Libp2p;
  readonly pubsub: Pick<GossipSub, "getSubscribers" | "streamsOutbound">;
  readonly gate: MemberGate;
  /** A topic to which every neighbor subscribes. */
  readonly topic: string;
  onSubscribed(key: string): void;
}

export class NeighbourConnections {
  deafEnded = 0;
  readonly #parts: ConnectionParts;
  readonly #watched = new Map<string, Watched>();
  readonly #closing = new AbortController();
  #timer: NodeJS.Timeout | null = null;

  constructor(parts: ConnectionParts) {
    this.#parts = parts;
    parts.node.addEventListener("connection:open", () => this.#checkIn(0));
    parts.node.addEventListener("connection:close", () => this.#checkIn(0));
  }

  get hearing(): number {
    return [...this.#watched.values()].filter(({ isSubscribed }) => isSubscribed).length;
  }

  follow(neighbours: readonly Neighbour[]): void {
    const wanted = new Set(neighbours.map(({ key }) => key));
    for (const [key, { neighbour }] of this.#watched) {
      if (wanted.has(key)) continue;
      this.#watched.delete(key);
      if (neighbour.isDialed) this.end(key);
    }
    this.#closeNonMembers();
    for (const neighbour of neighbours) {
      const known = this.#watched.get(neighbour.key);
      if (known === undefined) this.#watched.set(neighbour.key, newlyWatched(neighbour));
      else known.neighbour = neighbour;
    }
    this.#checkIn(0);
  }

  /** Aborts instead of closing gracefully, so that the peer cannot delay it. */
  end(key: string): void {
    for (const connection of this.#parts.node.getConnections(peerOf(key))) {
      connection.abort(new Error("not connected with any more"));
    }
  }

  close(): void {
    this.#closing.abort();
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  /** The gate rejects only new connections, so existing ones of former members are closed here. */
  #closeNonMembers(): void {
    const { node, gate } = this.#parts;
    for (const connection of node.getConnections()) {
      if (gate.isSpeaker(keyOf(connection.remotePeer))) continue;
      connection.abort(new Error("not a member any more"));
    }
  }

  #checkIn(delayMs: number): void {
    if (this.#closing.signal.aborted) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(), delayMs);
  }

  #check(): void {
    const { pubsub, topic } = this.#parts;
    const nowMs = performance.now();
    const subscribed = new Set(pubsub.getSubscribers(topic).map(String));
    let nextMs = CHECK_INTERVAL_MS;
    for (const watched of this.#watched.values()) {
      const id = String(watched.peer);
      const isSubscribed = subscribed.has(id) && pubsub.streamsOutbound.has(id);
      nextMs = Math.min(nextMs, this.#checkNeighbour(watched, isSubscribed, nowMs));
    }
    this.#checkIn(nextMs);
  }

  /** Returns the delay until the next check. */
  #checkNeighbour(watched: Watched, isSubscribed: boolean, nowMs: number): number {
    const { neighbour, peer } = watched;
    const isConnected = this.#parts.node.getConnections(peer).length > 0;
    const isNew = isConnected && isSubscribed && !watched.isSubscribed;
    watched.isSubscribed = isConnected && isSubscribed;
    if (watched.isSubscribed) {
      watched.unsubscribedSinceMs = null;
      watched.redialMs = REDIAL_MS_MIN;
      if (isNew) this.#parts.onSubscribed(neighbour.key);
      return CHECK_INTERVAL_MS;
    }
    if (!isConnected) {
      watched.unsubscribedSinceMs = null;
      return neighbour.isDialed ? this.#dialWhenDue(watched, nowMs) : CHECK_INTERVAL_MS;
    }
    watched.unsubscribedSinceMs ??= nowMs;
    if (nowMs - watched.unsubscribedSinceMs > SUBSCRIBE_TIMEOUT_MS) {
      this.deafEnded++;
      watched.unsubscribedSinceMs = null;
      this.end(neighbour.key);
    }
    return PENDING_CHECK_INTERVAL_MS;
  }

  #dialWhenDue(watched: Watched, nowMs: number): number {
    if (watched.isDialing || this.#parts.gate.isBanned(watched.neighbour.key))
      return CHECK_INTERVAL_MS;
    if (nowMs < watched.dialAtMs) return watched.dialAtMs - nowMs;
    watched.isDialing = true;
    void this.#dial(watched).finally(() => {
      watched.isDialing = false;
      // Jitter keeps members that lost the same neighbor from redialing at the same time.
      watched.dialAtMs = performance.now() + watched.redialMs * (0.5 + Math.random() / 2);
      watched.redialMs = Math.min(watched.redialMs * 2, REDIAL_MS_MAX);
      this.#checkIn(0);
    });
    return CHECK_INTERVAL_MS;
  }

  /** Never rejects. An unreachable neighbor is dialed again later. */
  async #dial({ neighbour, peer }: Watched): Promise<void> {
    const timeout = AbortSignal.timeout(DIAL_TIMEOUT_MS);
    const signal = AbortSignal.any([timeout, this.#closing.signal]);
    try {
      await this.#parts.node.dial(await addressOf(neighbour.address, peer), { signal });
    } catch {
      // gossip-service.ts warns if no neighbor is reachable for a long time.
    }
  }
}

function newlyWatched(neighbour: Neighbour): Watched {
  return {
    neighbour,
    peer: peerOf(neighbour.key),
    isSubscribed: false,
    unsubscribedSinceMs: null,
    isDialing: false,
    dialAtMs: 0,
    redialMs: REDIAL_MS_MIN,
  };
}

/** Resolves the host name again for every dial. */
async function addressOf(text: string, peer: PeerId): Promise<Multiaddr> {
  const parsed = parseHostPort(text);
  if (parsed === null) throw new Error(`${text} is not host:port`);
  const { address } = await lookup(parsed.host);
  const family = isIPv6(address) ? "ip6" : "ip4";
  return multiaddr(`/${family}/${address}/tcp/${parsed.port}/p2p/${peer.toString()}`);
}
