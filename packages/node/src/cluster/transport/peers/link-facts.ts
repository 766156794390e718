/** Queries about the certificates and hellos of the open links. */
import type { NodeId } from "@ferrite/raft";
import type { ProbeContact } from "../../../engine/membership/membership-ports.ts";
import type { Hello, HintedMember } from "../codec/hello.ts";
import type { PeerLink } from "../link/link.ts";
import { linksOf, type PeerDirectory } from "./peer-directory.ts";

export class LinkFacts {
  readonly #peers: PeerDirectory;
  readonly #all: () => readonly PeerLink[];

  /** `all` includes the links of joining nodes. */
  constructor(peers: PeerDirectory, all: () => readonly PeerLink[]) {
    this.#peers = peers;
    this.#all = all;
  }

  /** The earliest expiry of each peer's certificates on its open links, in Unix ms. */
  certificateExpiries(): readonly { readonly peer: string; readonly validUntilMs: number }[] {
    return this.#peers.all().flatMap((peer) => {
      const ends = linksOf(peer)
        .filter((link) => link.isOpen)
        .map((link) => link.certificates.peerValidUntilMs);
      return ends.length === 0 ? [] : [{ peer: peer.name, validUntilMs: Math.min(...ends) }];
    });
  }

  /** The node's latest hello on an open link, or null. */
  helloOf(id: NodeId): Hello | null {
    const isIts = (link: PeerLink): boolean => link.isOpen && link.hello?.nodeId === id;
    // This runs for every message batch, so all links are scanned only for a node without a peer link, such as a joining one.
    const peer = this.#peers.withId(id);
    const own = peer === undefined ? undefined : linksOf(peer).find(isIts);
    return (own ?? this.#all().find(isIts))?.hello ?? null;
  }

  /** The member's probe endpoint, or null if it has none or has no open link. */
  probeContactOf(id: NodeId): ProbeContact | null {
    const peer = this.#peers.withId(id);
    const links = peer === undefined ? [] : linksOf(peer);
    const said = links.find((link) => {
      return link.isOpen && !link.isAsking && link.hello?.nodeId === id;
    });
    return said?.hello?.probes ?? null;
  }

  /** The bytes received on the link that this node ID sends on, or null without such a link. */
  heardBytes(id: NodeId): number | null {
    const link = this.#peers.withId(id)?.accepted ?? null;
    return link?.hello?.nodeId === id ? link.receivedBytes : null;
  }

  /** The address that the peer announced, or null without an open link. */
  heardAddressOf(name: string): string | null {
    const peer = this.#peers.named(name);
    if (peer === undefined || !linksOf(peer).some((link) => link.isOpen && !link.isAsking)) {
      return null;
    }
    return peer.dialer.addresses.said;
  }

  /** The named peers that have an open link, with their announced addresses. */
  metOf(names: readonly string[]): readonly HintedMember[] {
    return names.flatMap((name) => {
      const peer = this.#peers.named(name);
      const links = peer === undefined ? [] : linksOf(peer);
      const hello = links.find((link) => link.isOpen && !link.isAsking)?.hello ?? null;
      return hello === null ? [] : [{ id: hello.nodeId, name, peerAddress: hello.peerAddress }];
    });
  }
}
