/**
 * Manages all links of a node. It opens, replaces and closes them according to the membership, certificates and hellos (admission.ts),
 * and notifies the replica of reachable peers.
 */
import type { AddressInfo } from "node:net";
import type { NodeId } from "@ferrite/raft";
import type {
  CredentialChange,
  LoadedCredentials,
} from "../../../platform/tls/live-credentials.ts";
import type { HostPort } from "../../../config/host-port.ts";
import { isLoopbackAddress } from "../../../config/derive-ports.ts";
import { PeerAcceptor } from "./acceptor.ts";
import { Admission, isInquiry } from "./admission.ts";
import type { ConnectionRefusal, PeerRefusal } from "../connection-refusal.ts";
import type { DialFailure } from "../dialing/dial-attempt.ts";
import { PeerError } from "../errors.ts";
import { loopbackText } from "./hello-check.ts";
import type { LinkHandlers, PeerLink } from "../link/link.ts";
import type { LinkPayload } from "../codec/payload-codec.ts";
import { LinkWatch } from "./link-watch.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import { linksOf, PeerDirectory, type PeerState } from "./peer-directory.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";
import { PeerSearch } from "./peer-search.ts";
import { hostOf, RefusalHandler } from "./refusal-handler.ts";
import type { Refusal } from "../codec/refusal.ts";
import { LinkOwner } from "./link-owner.ts";

/** How long address changes are batched before they are announced. */
const MOVED_DELAY_MS = 50;

export abstract class PeerLinks extends LinkOwner {
  readonly refusalHandler = new RefusalHandler(
    this.ports,
    this.options.limits.repeatedLogIntervalMs,
  );
  readonly peers: PeerDirectory = new PeerDirectory(this.services, {
    ...this.#linkHandlers(),
    helloOn: (link) => this.admission.helloOn(link),
    onDialFailed: (name, failure, isGone) => this.#onDialFailed(name, failure, isGone),
  });
  readonly admission: Admission = new Admission(this);
  readonly #complaints = new LogLimiter(this.options.limits.repeatedLogIntervalMs);
  /** The configured names that have been logged as unknown to the cluster. */
  readonly #reportedUnknownPeers = new Set<string>();
  #cancelHints: (() => void) | null = null;
  readonly #watch: LinkWatch | null = this.gate && new LinkWatch(this.gate, this);
  readonly #search: PeerSearch | null =
    this.gate && this.options.discovery?.seeds
      ? new PeerSearch(this.options.discovery.seeds, this.gate, this)
      : null;
  #acceptor: PeerAcceptor | null = null;
  #endListening: () => void = () => undefined;

  /**
   * Opens the port and starts following certificate changes. Returns the bound address.
   * @throws PeerError with the code "listen" if the port cannot be opened.
   */
  protected async listen(gate: PeerGate, address: HostPort): Promise<AddressInfo> {
    this.#acceptor = new PeerAcceptor(gate, this.services, {
      ...this.#linkHandlers(),
      onHandshakeFailed: (remote, error) => {
        const fields = { remote, error: error.message };
        this.#complain(
          "handshake",
          fields,
          "A connection to the peer port failed before the link was established",
        );
      },
      refusalHandler: this.refusalHandler,
      onShardLink: (...accepted) => this.shardLinks?.accept(...accepted),
    });
    const opened = await this.#acceptor.listen(address.host, address.port);
    this.#endListening = gate.onChange((now, change) => {
      this.#certificatesChanged(now, change);
    });
    return opened;
  }

  /** Starts dialing, link monitoring and the seed search. */
  protected dialAll(): void {
    this.follow();
    this.#watch?.look();
    this.#search?.expedite();
  }

  /**
   * Call this after a policy change. It verifies the certificates of open links against the current CAs, revocation lists and TLS settings, and closes the
   * links that fail.
   */
  reviewLinks(): void {
    this.shardLinks?.review();
    this.#watch?.review();
    this.#watch?.look();
  }

  /** Resends this node's hello on every link. */
  announceHello(): void {
    for (const link of this.allLinks()) {
      link.sayHello(this.admission.helloOn(link));
    }
  }

  /** Notifies the replica of every peer that is now reachable. */
  protected reportAllConnected(): void {
    for (const peer of this.peers.all()) {
      this.#notify(peer);
    }
  }

  /** Closes all links gracefully, and then the port. */
  protected async close(): Promise<void> {
    this.#watch?.stop();
    this.#search?.stop();
    this.#endListening();
    this.#cancelHints?.();
    const links = this.allLinks();
    for (const peer of this.peers.all()) {
      peer.dialer.stop();
    }
    await this.#acceptor?.close();
    await Promise.all(links.map((link) => link.ended));
  }

  /** Closes all links immediately. */
  protected endAll(reason: Error): void {
    for (const link of this.allLinks()) {
      link.destroy(reason);
    }
  }

  /** Updates the dial targets and rechecks every link after a membership change. */
  protected membersChanged(): void {
    if (this.gate === null) return;
    this.follow();
    this.admission.review(this.allLinks());
    this.#reportUnknownPeers();
  }

  /** Why a node that is running, because it connects to this one, has no working link. Null otherwise. */
  linkProblemOf(name: string): string | null {
    const peer = this.peers.named(name);
    const link = peer?.accepted ?? null;
    if (peer?.dialer.link?.isOpen === true) return null;
    if (link === null || link.hello === null) {
      const isAsking = this.admission.asking.some(({ hello }) => hello?.name === name);
      return isAsking ? null : this.refusalHandler.recent.of(name, this.ports.clock.nowMs());
    }
    const problem =
      link.isFromOtherMachine && isLoopbackAddress(link.hello.peerAddress)
        ? loopbackText(link.hello)
        : (peer?.dialProblem ?? null);
    return problem === null ? null : `it connects from ${hostOf(link.remote)}, but ${problem}`;
  }

  protected allLinks(): readonly PeerLink[] {
    return [...this.peers.links(), ...this.admission.asking];
  }

  watchedLinks(): Iterable<PeerLink> {
    return new Set([...this.allLinks(), ...(this.#acceptor?.links ?? [])]);
  }

  /** Adds and drops peers to match the dial targets. */
  follow(): void {
    if (this.gate === null || this.isStopped) return;
    for (const peer of this.peers.follow(this.table.targets(), this.gate)) {
      // Review first, so that the peer is sent the reason before its links close.
      this.admission.review(linksOf(peer));
      peer.dialer.stop();
      this.gate.forget(peer.name);
      this.#notify(peer);
    }
  }

  #reportUnknownPeers(): void {
    if (this.table.isBehind) return;
    for (const { name, isUnknownPeer } of this.table.targets()) {
      if (isUnknownPeer === this.#reportedUnknownPeers.has(name)) continue;
      if (!isUnknownPeer) {
        this.#reportedUnknownPeers.delete(name);
        continue;
      }
      this.#reportedUnknownPeers.add(name);
      this.ports.logger.warn(
        { peer: name, clusterId: this.formation.genesis?.clusterId },
        "A configured peer is not a member of the cluster",
      );
    }
  }

  acceptedOpened(): void {
    this.#acceptor?.opened();
    this.#search?.expedite();
  }

  standingChanged(peer: PeerState): void {
    if (peer.accepted !== null) this.refusalHandler.recent.forget(peer.name);
    this.#notify(peer);
  }

  /** Announces new member addresses, once for several changes in quick succession. */
  announceMoved(): void {
    this.#cancelHints ??= this.services.clock.after(MOVED_DELAY_MS, () => {
      this.#cancelHints = null;
      this.announceHello();
    });
  }

  #linkHandlers(): LinkHandlers {
    return {
      onHello: (link, hello) => this.admission.onHello(link, hello),
      onSilent: (link) => {
        if (link.side === "accepted") {
          const text = "The other side did not say hello in time.";
          this.reportRefusal(link, null, { reason: "handshakeTimeout", text });
        }
      },
      onBroken: (link, refusal) => {
        this.reportRefusal(link, link.hello?.name ?? null, refusal);
      },
      onRefusal: this.#onRefusal.bind(this),
      onPayload: this.#onPayload.bind(this),
      onEnded: this.#onEnded.bind(this),
    };
  }

  /** Handles a peer's refusal of this node. */
  #onRefusal(link: PeerLink, refusal: Refusal): void {
    const peer = link.hello?.name ?? this.peers.ofLink(link)?.name ?? null;
    const { reason, text } = refusal;
    const fields = { peer, remote: link.remote, reason, text };
    this.#complain(`refused by ${peer ?? "?"} ${reason}`, fields, "A peer refuses this node");
    this.formation.refusedBy(peer ?? "?", refusal);
    const clusterId = this.formation.genesis?.clusterId;
    // Any node can send a refusal, so a removal counts only if the sender's certificate, token and cluster ID were verified.
    const isOurs = link.wasOpen && clusterId !== undefined;
    if (reason === "removed" && isOurs && link.hello?.genesis?.clusterId === clusterId) {
      this.removed(`"${peer}" says: ${text}`);
    }
  }

  #onPayload(link: PeerLink, payload: LinkPayload, senderTimeMs: number): void {
    const hello = link.hello;
    const clusterId = this.formation.genesis?.clusterId;
    const isMember = hello !== null && !link.isAsking && hello.genesis?.clusterId === clusterId;
    if (!this.isActive || !isMember) {
      this.services.counters.droppedInactive++;
      return;
    }
    if (payload.kind === "probeKey") this.probeKeyListener(hello.nodeId, payload);
    else this.events.onPayload(hello.nodeId, payload, senderTimeMs);
  }

  #onEnded(link: PeerLink, error: Error | null): void {
    if (isInquiry(link, link.hello)) return;
    this.admission.ended(link);
    const name = link.hello?.name ?? null;
    const peer = name === null ? undefined : this.peers.named(name);
    if (peer !== undefined) {
      if (peer.accepted === link) peer.accepted = null;
      if (peer.predecessor === link) peer.predecessor = null;
    }
    if (this.isStopped) {
      return;
    }
    if (link.isSuperseded && error === null) {
      const fields = { peer: name, remote: link.remote };
      this.ports.logger.debug(fields, "A peer link was replaced by one with newer certificates");
      return;
    }
    const fields = { peer: name, remote: link.remote, error: error?.message ?? null };
    if (error instanceof PeerError && error.code !== "outOfOrder") {
      this.#complain(`broken ${name ?? "?"} ${error.code}`, fields, "A peer violated the protocol");
    } else {
      this.#complain(`ended ${name ?? "?"}`, fields, "A peer link was closed");
    }
    if (peer !== undefined) {
      this.#notify(peer);
    }
  }

  #onDialFailed(name: string, failure: DialFailure, isGone: boolean): void {
    this.#search?.wake();
    const peer = this.peers.named(name);
    const fields = { peer: name, address: failure.address, error: failure.error.message };
    const { refusal, address: remote, certificate } = failure;
    if (peer !== undefined) {
      const reason = failure.refused ? "connection refused" : failure.error.message;
      peer.dialProblem =
        `${this.self.name} cannot connect to it at ${remote} (${reason}); check its ` +
        "node-address or peer-announce, and the firewall";
    }
    if (refusal !== null) {
      this.refusalHandler.notify(refusal, { side: "dialed", remote, peer: name, certificate });
    }
    // A configured peer that is not a member was already logged once. Log its dial failures only while a known peer is
    // also unreachable: this node's member list may then be outdated, and that peer may have a newer one.
    if (!this.#reportedUnknownPeers.has(name) || this.peers.isPeerUnlinked) {
      this.#complain(`dial ${name}`, fields, "A peer cannot be reached");
    }
    if (
      peer !== undefined &&
      isGone &&
      this.isActive &&
      !peer.reportedRefused &&
      peer.id !== null
    ) {
      peer.reportedRefused = true;
      this.events.onDisconnected(peer.id, { refused: true });
    }
  }

  /** Notifies the replica when a peer becomes reachable or unreachable, once per change. */
  #notify(peer: PeerState): void {
    const id = this.#usable(peer)?.hello?.nodeId ?? null;
    const before = peer.reportedConnected;
    if (id === before) return;
    peer.reportedConnected = id;
    if (before !== null) {
      this.services.counters.linksLost++;
      this.events.onDisconnected(before, { refused: false });
    }
    if (id !== null) this.events.onConnected(id);
  }

  /**
   * The open link that this node dialed to `id`. Null if there is none, or if either end does not accept payloads yet.
   */
  protected usableTo(id: NodeId): PeerLink | null {
    const peer = this.peers.withId(id);
    const link = peer === undefined ? null : this.#usable(peer);
    return link?.hello?.nodeId === id ? link : null;
  }

  #usable(peer: PeerState): PeerLink | null {
    const { link } = peer.dialer;
    if (link === null || link.isAsking || !link.isOpen || !this.isActive) return null;
    return link.hello?.active === true ? link : null;
  }

  /** Uses the new certificates for new connections, and rechecks open links if the CAs or revocation lists have changed. */
  #certificatesChanged(now: LoadedCredentials, change: CredentialChange): void {
    this.#acceptor?.renewCertificate();
    this.ports.logger.info(
      { generation: now.generation, ...change },
      "The certificates for peers have changed",
    );
    if (change.identity) this.announceHello();
    if (change.trust || change.revocations) this.reviewLinks();
    else this.#watch?.look();
  }

  /** Closes a link whose certificate is no longer valid. No further payload is sent or accepted. */
  endLink(link: PeerLink, refusal: ConnectionRefusal): void {
    if (link.side === "accepted" && link.isEnding) return;
    this.reportRefusal(link, link.hello?.name ?? this.peers.ofLink(link)?.name ?? null, refusal);
    const { text } = refusal;
    if (link.side === "accepted") {
      link.refuse({ reason: "wrongCertificate", text });
    } else {
      link.destroy(new Error(text));
    }
  }

  reportRefusal(
    link: PeerLink,
    peer: string | null,
    refusal: Pick<PeerRefusal, "reason" | "text">,
  ): void {
    const { side, remote, certificates } = link;
    this.refusalHandler.notify(refusal, { side, remote, peer, certificate: certificates.peer });
  }

  #complain(key: string, fields: Record<string, unknown>, message: string): void {
    const passed = this.#complaints.pass(key, this.ports.clock.nowMs());
    if (passed !== null) {
      const more = passed.suppressed > 0 ? { suppressed: passed.suppressed } : {};
      this.ports.logger.warn({ ...fields, ...more }, message);
    }
  }
}
