/**
 * Monitors links. It closes those that are stalled or whose certificate has expired or become invalid, and renews those with outdated
 * certificates.
 *
 * A rotation alone closes no link, but the link would break when its certificate expires or its CA is dropped. Links are therefore
 * renewed soon after either side gets a new certificate, one at a time and at a random moment. The old link stays until the new one
 * works, so a certificate that the peers reject shows up in the log without an outage.
 */
import type { ConnectionRefusal } from "../connection-refusal.ts";
import type { LinkServices, PeerLink } from "../link/link.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";
import type { PeerState, PeerDirectory } from "./peer-directory.ts";

const LOOK_INTERVAL_MS = 1000;
/** Links are renewed within this fraction of their certificate's remaining lifetime. */
const REMAINING_PART = 1 / 3;

export interface WatchedLinks {
  readonly services: LinkServices;
  readonly peers: PeerDirectory;
  /** All links, also those whose peer has not said hello. */
  watchedLinks(): Iterable<PeerLink>;
  /** Closes a link whose certificate is no longer valid. */
  endLink(link: PeerLink, refusal: ConnectionRefusal): void;
}

export class LinkWatch {
  readonly #gate: PeerGate;
  readonly #watched: WatchedLinks;
  /** When the link of a peer is renewed next, by name. */
  readonly #dueAtMs = new Map<string, number>();
  #lookedAtMs = Infinity;
  #cancel: () => void = () => undefined;

  constructor(gate: PeerGate, watched: WatchedLinks) {
    this.#gate = gate;

    this.#watched = watched;
  }

  /** Checks the links now, and periodically until `stop`. */
  look(): void {
    this.#cancel();
    const { clock } = this.#watched.services;
    const nowMs = clock.nowMs();
    // After this node's own event loop was blocked, it has not yet seen what its peers read meanwhile.
    const wasBlocked = nowMs - this.#lookedAtMs > 2 * LOOK_INTERVAL_MS;
    this.#lookedAtMs = nowMs;
    for (const link of this.#watched.watchedLinks()) {
      if (wasBlocked) link.excuseStall();
      link.endIfStalled(nowMs);
      const ended = this.#gate.expiry(link.certificates);
      if (ended !== null) this.#watched.endLink(link, ended);
    }
    const nextMs = Math.min(LOOK_INTERVAL_MS, this.#renew(nowMs) - nowMs);
    this.#cancel = clock.after(Math.max(0, nextMs), () => {
      this.look();
    });
  }

  /** Verifies every link again after a trust change, and closes those that fail. */
  review(): void {
    for (const link of this.#watched.watchedLinks()) {
      const refusal = this.#gate.review(link.certificates, link.hello?.name ?? null);
      if (refusal !== null) this.#watched.endLink(link, refusal);
    }
  }

  stop(): void {
    this.#cancel();
  }

  /** Renews at most one link, and returns the time of the next check. */
  #renew(nowMs: number): number {
    const peers = this.#watched.peers.all();
    const isBusy = peers.some((peer) => peer.dialer.isRenewing);
    let next: PeerState | null = null;
    let nextDueMs = Infinity;
    for (const peer of peers) {
      const dueMs = this.#dueMs(peer, nowMs);
      if (dueMs < nextDueMs) {
        next = peer;
        nextDueMs = dueMs;
      }
    }
    if (isBusy || next === null) return Infinity;
    if (nextDueMs > nowMs) return nextDueMs;
    // This is the retry time if the renewal fails. After a success, the link is no longer outdated.
    this.#dueAtMs.set(next.name, nowMs + this.#watched.services.limits.linkRenewalMs);
    next.dialer.renew();
    return Infinity;
  }

  /** The time to renew the peer's link, or Infinity if it needs no renewal. */
  #dueMs(peer: PeerState, nowMs: number): number {
    const { link } = peer.dialer;
    if (link?.isOpen !== true || !this.#isOutdated(link) || this.#gate.ownRefusal() !== null) {
      this.#dueAtMs.delete(peer.name);
      return Infinity;
    }
    const known = this.#dueAtMs.get(peer.name);
    if (known !== undefined) return known;
    const { limits } = this.#watched.services;
    const { peerValidUntilMs, ownValidUntilMs } = link.certificates;
    const remainingMs = Math.max(0, Math.min(peerValidUntilMs, ownValidUntilMs) - nowMs);
    const spanMs = Math.min(limits.linkRenewalMs, remainingMs * REMAINING_PART);
    const dueMs = nowMs + Math.floor(spanMs * this.#watched.services.random());
    this.#dueAtMs.set(peer.name, dueMs);
    return dueMs;
  }

  #isOutdated(link: PeerLink): boolean {
    const { ownFingerprint, peerFingerprint } = link.certificates;
    const theirs = link.hello?.certificate ?? peerFingerprint;
    return ownFingerprint !== this.#gate.ownFingerprint || theirs !== peerFingerprint;
  }
}
