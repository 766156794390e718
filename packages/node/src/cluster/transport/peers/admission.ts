/**
 * Decides from a peer's hello whether its link is a member's, belongs to a joining node, or is refused. The decision is repeated at
 * every hello and every membership change.
 */
import type { NodeId } from "@ferrite/raft";
import { NOWHERE } from "../../../engine/membership/regions.ts";
import {
  checkHello,
  refusalOfIdentity,
  type HelloContext,
  type HelloVerdict,
} from "./hello-check.ts";
import { claimsMembership, type Hello } from "../codec/hello.ts";
import { isJoinProof, joinProof } from "../handshake/join-proof.ts";
import type { PeerLink } from "../link/link.ts";
import type { PeerDirectory, PeerState } from "./peer-directory.ts";
import type { LinkOwner } from "./link-owner.ts";
import type { Refusal } from "../codec/refusal.ts";

export interface AdmissionOwner extends LinkOwner {
  readonly peers: PeerDirectory;
  /** An accepted link has opened, and no longer counts as a pending handshake. */
  acceptedOpened(): void;
  /** Reports a refusal, before it is sent to the peer. */
  reportRefusal(link: PeerLink, peer: string, refusal: Refusal): void;
  /** A peer may have become reachable or unreachable. */
  standingChanged(peer: PeerState): void;
  /** A peer has reported a different member list, so the dial targets may have changed. */
  follow(): void;
  /** A peer has announced a new address, which other nodes may not know. */
  announceMoved(): void;
}

export class Admission {
  readonly #owner: AdmissionOwner;
  /** Accepted links of nodes that ask to join, by name. */
  readonly #asking = new Map<string, PeerLink>();

  constructor(owner: AdmissionOwner) {
    this.#owner = owner;
  }

  /** The accepted links of nodes that are asking to join. */
  get asking(): readonly PeerLink[] {
    return [...this.#asking.values()];
  }

  /** This node's hello for a link. It shows a joining node `active: false`, so that the node sends no payload. */
  helloOn(link: PeerLink): Hello {
    const hello = this.#owner.currentHello();
    const joinToken = this.#owner.options.discovery?.joinToken() ?? "";
    const isAsked = joinToken !== "" && this.#owner.isOutside();
    return {
      ...hello,
      active: hello.active && !link.isAsking,
      joinProof: isAsked ? joinProof(joinToken, link.binding, hello.nodeId) : null,
    };
  }

  /** Handles a peer's first hello and each later one. */
  onHello(link: PeerLink, hello: Hello): void {
    if (isInquiry(link, hello)) {
      this.#answer(link, hello);
      return;
    }
    const verdict = this.#evaluate(link, hello);
    if (verdict.kind !== "refused") this.#owner.formation.observe(hello);
    else if (verdict.refusal.reason === "unknownMember") this.#owner.formation.calledBy(hello);
    this.#act(link, hello, verdict);
  }

  /** Rechecks the links after a membership change, which may refuse a former member or admit a joining node. */
  review(links: readonly PeerLink[]): void {
    for (const link of links) {
      if (link.hello !== null && !link.isEnding) {
        this.#act(link, link.hello, this.#evaluate(link, link.hello));
      }
    }
  }

  ended(link: PeerLink): void {
    for (const [name, asking] of this.#asking) {
      if (asking === link) this.#asking.delete(name);
    }
  }

  refuse(link: PeerLink, peer: string, refusal: Refusal): void {
    this.#owner.reportRefusal(link, peer, refusal);
    // A node believes a removal only from a member of its own cluster, so send the hello first.
    if (refusal.reason === "removed") {
      link.sayHello({ ...this.#owner.currentHello(), active: false });
    }
    link.refuse(refusal);
  }

  /**
   * Responds to an inquiry: a connection that only asks which node is at this address. It may come from this node
   * itself.
   */
  #answer(link: PeerLink, hello: Hello): void {
    const isSelf = hello.nodeId === this.#owner.self.id;
    const refusal = isSelf ? null : refusalOfIdentity(hello, this.contextOf(link, hello));
    if (refusal !== null) {
      this.refuse(link, hello.name, refusal);
      return;
    }
    link.sayHello({ ...this.#owner.currentHello(), active: false });
    link.end(null);
  }

  #evaluate(link: PeerLink, hello: Hello): HelloVerdict {
    return checkHello(hello, this.contextOf(link, hello));
  }

  /** The local state that `checkHello` needs. */
  contextOf(link: PeerLink, hello: Hello): HelloContext {
    const { self, options, tokenHash, table } = this.#owner;
    const formation = this.#owner.formation;
    const dialed = link.side === "dialed" ? this.#owner.peers.ofLink(link) : undefined;
    return {
      selfId: self.id,
      selfName: self.name,
      selfVersion: options.version,
      tokenHash,
      expectedNames: formation.expectedNames,
      clusterId: formation.genesis?.clusterId ?? null,
      table,
      dialedName: dialed?.name ?? null,
      needsRoutableAddress:
        link.side === "accepted" &&
        link.isFromOtherMachine &&
        !options.peers.some(({ name }) => name === hello.name),
      identityProblem: (name) =>
        this.#owner.gate?.identityRefusal(link.certificates.peer, name)?.text ?? null,
      hasJoinToken: () => this.#hasJoinToken(link, hello),
      isLive: (id) => this.#isLive(id, link),
    };
  }

  #hasJoinToken(link: PeerLink, { joinProof: shown, nodeId }: Hello): boolean {
    const joinToken = this.#owner.options.discovery?.joinToken() ?? "";
    return isJoinProof(shown, joinToken, link.binding, nodeId);
  }

  #isLive(id: NodeId, besides: PeerLink): boolean {
    const isIt = (link: PeerLink): boolean =>
      link !== besides && link.isOpen && !link.isAsking && link.hello?.nodeId === id;
    return this.#owner.peers.links().some(isIt);
  }

  #act(link: PeerLink, hello: Hello, verdict: HelloVerdict): void {
    if (verdict.kind === "refused") this.refuse(link, hello.name, verdict.refusal);
    else if (verdict.kind === "asking") this.#reportJoinRequest(link, hello);
    else this.#admit(link, hello);
  }

  #admit(link: PeerLink, hello: Hello): void {
    const peer = this.#owner.peers.named(hello.name);
    if (peer === undefined) {
      const text = `"${hello.name}" is not among the peers of "${this.#owner.self.name}".`;
      this.refuse(link, hello.name, { reason: "unknownMember", text });
      return;
    }
    const wasAsking = link.isAsking;
    if (wasAsking) {
      link.isAsking = false;
      this.ended(link);
    }
    if (!link.wasOpen) {
      this.#opened(link, hello, peer);
    } else if (wasAsking) {
      this.#letIn(link, hello, peer);
    }
    this.#owner.gate?.bind(link.certificates.peer, hello.name);
    this.#learn(peer, hello);
    this.#owner.formation.proceed();
    this.#owner.standingChanged(peer);
  }

  /** Records the peer's address, its gossip introduction and its member list. */
  #learn(peer: PeerState, hello: Hello): void {
    this.#owner.heard(hello);
    if (peer.dialer.addresses.say(hello.peerAddress)) this.#owner.announceMoved();
    const { members } = hello;
    if (members === null) return;
    const { genesis, expectedNames } = this.#owner.formation;
    // Before bootstrap, the names of the initial members are fixed by configuration, so a peer can contribute only
    // their addresses.
    const isForming = genesis === null && hello.genesis === null;
    if (!isForming && !claimsMembership(hello)) return;
    const reported = isForming
      ? members.filter(({ name }) => expectedNames.includes(name))
      : members;
    if (this.#owner.table.vouch(hello.name, reported)) this.#owner.follow();
  }

  #opened(link: PeerLink, hello: Hello, peer: PeerState): void {
    link.open({ from: hello.nodeId, to: this.#owner.self.id });
    if (link.side === "dialed") {
      this.#openedDialed(link, hello, peer);
    } else {
      this.#owner.acceptedOpened();
      this.#replaceAccepted(peer, link, hello);
      link.sayHello(this.helloOn(link));
      peer.dialer.dialNow();
    }
    this.#logOpen(link, hello, "A peer link is open");
  }

  #openedDialed(link: PeerLink, hello: Hello, peer: PeerState): void {
    this.#owner.services.counters.linksOpened++;
    peer.dialer.opened(link);
    peer.reportedRefused = false;
    peer.dialProblem = null;
    this.#owner.peers.answers(peer, hello.nodeId);
  }

  /** Turns the link of a joining node that has become a member into an ordinary one. */
  #letIn(link: PeerLink, hello: Hello, peer: PeerState): void {
    if (link.side === "accepted") {
      this.#replaceAccepted(peer, link, hello);
      peer.dialer.dialNow();
    }
    link.sayHello(this.helloOn(link));
    this.#logOpen(link, hello, "A node that asked to join is a member now");
  }

  /** The newest link wins. A peer redials only if it has lost the old link or is renewing it, in which case the old one drains. */
  #replaceAccepted(peer: PeerState, link: PeerLink, hello: Hello): void {
    const before = peer.accepted;
    if (before === link) return;
    peer.accepted = link;
    peer.predecessor?.destroy(new Error("replaced by a newer link"));
    peer.predecessor = null;
    if (before === null) return;
    before.isSuperseded = true;
    if (hello.successor && before.hello?.nodeId === hello.nodeId) {
      peer.predecessor = before;
    } else {
      before.destroy(new Error("replaced by a newer link"));
    }
  }

  /** Reports a join request, and keeps the link open for the response. */
  #reportJoinRequest(link: PeerLink, hello: Hello): void {
    const { askingNodesMax } = this.#owner.services.limits;
    const before = this.#asking.get(hello.name);
    if (link.side === "accepted" && before === undefined && this.#asking.size >= askingNodesMax) {
      const text = `${askingNodesMax} nodes are already waiting to join: try again when they have joined.`;
      this.refuse(link, hello.name, { reason: "tooManyAsking", text });
      return;
    }
    const isNew = !link.isAsking;
    link.isAsking = true;
    if (link.side === "accepted" && before !== link) {
      before?.destroy(new Error("replaced by a newer link"));
      this.#asking.set(hello.name, link);
    }
    if (isNew) this.#keepForAsking(link, hello);
    const {
      nodeId: id,
      name,
      peerAddress,
      clientAddress,
      tlsAddress,
      featureLevel,
      version,
    } = hello;
    const member = { id, name, peerAddress, clientAddress, tlsAddress, featureLevel, version };
    const { region } = hello.location ?? NOWHERE;
    this.#owner.joinRequested({ ...member, region, hasJoinToken: this.#hasJoinToken(link, hello) });
  }

  #keepForAsking(link: PeerLink, hello: Hello): void {
    const peer = this.#owner.peers.named(hello.name);
    if (peer?.accepted === link) peer.accepted = null;
    if (peer?.predecessor === link) peer.predecessor = null;
    if (!link.wasOpen) {
      link.open({ from: hello.nodeId, to: this.#owner.self.id });
      if (link.side === "accepted") {
        this.#owner.acceptedOpened();
      } else if (peer !== undefined) {
        this.#openedDialed(link, hello, peer);
      }
    }
    link.sayHello(this.helloOn(link));
    if (peer !== undefined) this.#owner.standingChanged(peer);
    this.#logOpen(link, hello, "A node asks to join");
  }

  #logOpen(link: PeerLink, hello: Hello, message: string): void {
    const { name, nodeId } = hello;
    const fields = { peer: name, nodeId, remote: link.remote, side: link.side };
    this.#owner.ports.logger.info(fields, message);
  }
}

/** Whether the hello is an inquiry. A link that has opened cannot become one later. */
export function isInquiry(link: PeerLink, hello: Hello | null): boolean {
  return hello?.inquiry === true && link.side === "accepted" && !link.wasOpen;
}
