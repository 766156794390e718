/** What peers have shown and said on the links that are open now. */
import type { NodeId } from "@ferrite/raft";
import type { ProbeContact } from "../../../engine/membership/probe-links.ts";
import type { Hello, HintedMember } from "../codec/hello.ts";
import type { PeerLink } from "../link/link.ts";
import { linksOf, type PeerDirectory } from "./peer-directory.ts";

export class LinkFacts {
  readonly #peers: PeerDirectory;
  readonly #all: () => readonly PeerLink[];

  /** `all`: with the links of those who only ask. */
  constructor(peers: PeerDirectory, all: () => readonly PeerLink[]) {
    this.#peers = peers;
    this.#all = all;
  }

  /**
   * When the certificate of each peer ends, as it was seen on the links that are open: of different ones the one that ends
   * first. Unix ms.
   */
  certificateExpiries(): readonly { readonly peer: string; readonly validUntilMs: number }[] {
    return this.#peers.all().flatMap((peer) => {
      const ends = linksOf(peer)
        .filter((link) => link.isOpen)
        .map((link) => link.certificates.peerValidUntilMs);
      return ends.length === 0 ? [] : [{ peer: peer.name, validUntilMs: Math.min(...ends) }];
    });
  }

  /** What the disk said of itself on a link that is open; null without one. */
  helloOf(id: NodeId): Hello | null {
    const isIts = (link: PeerLink): boolean => link.isOpen && link.hello?.nodeId === id;
    // Asked for each batch of messages: all links are looked at only for who has none as a peer, as one that asks to join.
    const peer = this.#peers.withId(id);
    const own = peer === undefined ? undefined : linksOf(peer).find(isIts);
    return (own ?? this.#all().find(isIts))?.hello ?? null;
  }

  /** What the member says of its datagrams on a link that is open; null without one, or when it takes none. */
  probeContactOf(id: NodeId): ProbeContact | null {
    const peer = this.#peers.withId(id);
    const links = peer === undefined ? [] : linksOf(peer);
    const said = links.find((link) => {
      return link.isOpen && !link.isAsking && link.hello?.nodeId === id;
    });
    return said?.hello?.probes ?? null;
  }

  /** Bytes that came on the link that this disk sends on; null without one. */
  heardBytes(id: NodeId): number | null {
    const link = this.#peers.withId(id)?.accepted ?? null;
    return link?.hello?.nodeId === id ? link.receivedBytes : null;
  }

  /** Where the peer of this name says that it is, on a link that is open; null without one. */
  heardAddressOf(name: string): string | null {
    const peer = this.#peers.named(name);
    if (peer === undefined || !linksOf(peer).some((link) => link.isOpen && !link.isAsking)) {
      return null;
    }
    return peer.dialer.addresses.said;
  }

  /** Those of these names with whom a link is open, and where they say that they are. */
  metOf(names: readonly string[]): readonly HintedMember[] {
    return names.flatMap((name) => {
      const peer = this.#peers.named(name);
      const links = peer === undefined ? [] : linksOf(peer);
      const hello = links.find((link) => link.isOpen && !link.isAsking)?.hello ?? null;
      return hello === null ? [] : [{ id: hello.nodeId, name, peerAddress: hello.peerAddress }];
    });
  }
}
