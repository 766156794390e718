/** The peers and their dialers, indexed by name and by node ID. */
import type { NodeId } from "@ferrite/raft";
import { PeerDialer, type DialerHandlers } from "../dialing/dialer.ts";
import type { LinkServices, PeerLink } from "../link/link.ts";
import type { LinkTarget } from "../dialing/dial-targets.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";

/** What the network knows of one peer. */
export class PeerState {
  readonly name: string;
  /** The node ID in the member table, or null if the table does not list this name. */
  id: NodeId | null = null;
  readonly dialer: PeerDialer;
  /** The link that the peer dialed and sends on, or null. */
  accepted: PeerLink | null = null;
  /** The previous accepted link while it drains, or null. */
  predecessor: PeerLink | null = null;
  /** The node ID that was last reported to the replica as connected. Null if none was, or a disconnect was reported since. */
  reportedConnected: NodeId | null = null;
  /** Whether a refused connection has been reported to the replica since the last open link. */
  reportedRefused = false;
  /** Why the latest dial since the last open link failed, or null. */
  dialProblem: string | null = null;

  constructor(dialer: PeerDialer) {
    this.name = dialer.name;
    this.dialer = dialer;
  }
}

/** All live links with a peer. */
export function linksOf(peer: PeerState): readonly PeerLink[] {
  return [...peer.dialer.links, peer.accepted, peer.predecessor].filter((link) => link !== null);
}

export class PeerDirectory {
  readonly #services: LinkServices;
  readonly #handlers: DialerHandlers;
  readonly #byName = new Map<string, PeerState>();
  /** Indexed by the ID in the member table and by the ID that last responded. */
  readonly #byId = new Map<NodeId, PeerState>();

  constructor(services: LinkServices, handlers: DialerHandlers) {
    this.#services = services;
    this.#handlers = handlers;
  }

  named(name: string): PeerState | undefined {
    return this.#byName.get(name);
  }

  withId(id: NodeId): PeerState | undefined {
    return this.#byId.get(id);
  }

  /** The peer whose dialed or accepted link this is. */
  ofLink(link: PeerLink): PeerState | undefined {
    return this.#byName.values().find((peer) => linksOf(peer).includes(link));
  }

  all(): readonly PeerState[] {
    return [...this.#byName.values()];
  }

  /** Whether any peer that the cluster knows has no open outgoing link. */
  get isPeerUnlinked(): boolean {
    return this.all().some(({ dialer }) => !dialer.isUnknownPeer && dialer.link?.isOpen !== true);
  }

  /** All links with peers. */
  links(): readonly PeerLink[] {
    return this.all().flatMap(linksOf);
  }

  /** Replaces the set of peers, and dials the new ones. Returns the dropped peers, whose links the caller must close. */
  follow(targets: readonly LinkTarget[], gate: PeerGate): readonly PeerState[] {
    for (const target of targets) {
      this.#take(target, gate);
    }
    const names = new Set(targets.map(({ name }) => name));
    const dropped = this.all().filter(({ name }) => !names.has(name));
    for (const peer of dropped) {
      this.#byName.delete(peer.name);
      for (const [id, state] of this.#byId) {
        if (state === peer) this.#byId.delete(id);
      }
    }
    return dropped;
  }

  /** Records the node ID that responded under the peer's name. */
  answers(peer: PeerState, id: NodeId): void {
    for (const [known, state] of this.#byId) {
      if (state === peer && known !== peer.id) this.#byId.delete(known);
    }
    this.#byId.set(id, peer);
  }

  #take(target: LinkTarget, gate: PeerGate): void {
    const known = this.#byName.get(target.name);
    const peer =
      known ?? new PeerState(new PeerDialer(target, gate, this.#services, this.#handlers));
    this.#byName.set(target.name, peer);
    peer.dialer.isUnknownPeer = target.isUnknownPeer;
    const isChange = peer.dialer.addresses.setKnown(target.addresses);
    if (peer.id !== target.id) {
      if (peer.id !== null && this.#byId.get(peer.id) === peer) this.#byId.delete(peer.id);
      peer.id = target.id;
    }
    if (peer.id !== null) this.#byId.set(peer.id, peer);
    if (known === undefined) peer.dialer.start();
    else if (isChange) peer.dialer.dialNow();
  }
}
