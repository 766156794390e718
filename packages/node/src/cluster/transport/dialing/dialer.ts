/**
 * Keeps one outgoing link to one peer: dials, waits, dials again.
 *
 *   waiting ──> dialing ──> handshake ──> open ──lost──> dialing (at once)
 *      ^____________________failed___________|
 *
 * A broken link is redialed immediately. If the peer's process is gone, the connection is refused within a fraction of a millisecond,
 * and an election can start without waiting for a timeout.
 *
 * Each round tries all of the peer's addresses (dial-addresses.ts), and the back-off applies between rounds.
 *
 * To renew an open link, the dialer opens a successor, which takes over once the peer accepts it. New frames wait until the peer has
 * read all of the old link, so none is lost or reordered.
 */
import type { TLSSocket } from "node:tls";
import { DialAttempt, type DialFailure } from "./dial-attempt.ts";
import { DialAddresses } from "./dial-addresses.ts";
import type { Hello } from "../codec/hello.ts";
import { PeerLink, type LinkHandlers, type LinkServices } from "../link/link.ts";
import type { LinkCertificates, PeerGate } from "../handshake/peer-gate.ts";
import { reconnectDelayMs } from "./reconnect-delay.ts";
import type { LinkTarget } from "./dial-targets.ts";

export interface DialerHandlers extends LinkHandlers {
  /** The hello to send on a new link. */
  helloOn(link: PeerLink): Hello;
  /** Called when a dial fails. `isGone` means that the connection was refused at the peer's last working or only address. */
  onDialFailed(name: string, failure: DialFailure, isGone: boolean): void;
}

export class PeerDialer {
  readonly name: string;
  readonly addresses: DialAddresses;
  /** A peer that is configured but unknown to the cluster is dialed much less often. */
  isUnknownPeer = false;
  readonly #gate: PeerGate;
  readonly #services: LinkServices;
  readonly #handlers: DialerHandlers;
  #stopped = false;
  /** Addresses of this round that are still to be tried. */
  #untried: readonly string[] = [];
  /** The address of the latest dial. */
  #dialedAddress = "";
  /** Rounds in a row that did not open a link. */
  #failures = 0;
  /** Links in a row that opened and broke soon. */
  #quickBreaks = 0;
  #openedAtMs: number | null = null;
  #cancelWait: (() => void) | null = null;
  #attempt: DialAttempt | null = null;
  /** The link in handshake or open, if there is one. */
  link: PeerLink | null = null;
  /** The replacement for `link`, while it is in its handshake. */
  #successor: PeerLink | null = null;
  /** The replaced link, while it drains. */
  #predecessor: PeerLink | null = null;

  constructor(peer: LinkTarget, gate: PeerGate, services: LinkServices, handlers: DialerHandlers) {
    this.name = peer.name;
    this.addresses = new DialAddresses(peer.addresses);
    this.#gate = gate;
    this.#services = services;
    this.#handlers = handlers;
  }

  /** All live links, including a successor and a predecessor. */
  get links(): readonly PeerLink[] {
    return [this.link, this.#successor, this.#predecessor].filter((link) => link !== null);
  }

  /** Whether a successor is being opened or a predecessor is still draining. */
  get isRenewing(): boolean {
    const begun = this.link !== null && this.#attempt !== null;
    return begun || this.#successor !== null || this.#predecessor !== null;
  }

  start(): void {
    this.#dialSoon(0);
  }

  /** Skips the back-off, because the peer is known to be up or has a new address. */
  dialNow(): void {
    if (this.#cancelWait !== null) {
      this.#cancelWait();
      this.#cancelWait = null;
      this.#untried = [];
      this.#dialSoon(0);
    }
  }

  /** Dials `address` immediately, abandoning other attempts, because the peer has just responded there. */
  foundAt(address: string): void {
    const isBeingTried = this.#attempt !== null && this.#dialedAddress === address;
    if (this.#stopped || this.link !== null || isBeingTried) return;
    this.addresses.itWorked(address);
    this.#attempt?.cancel();
    this.#attempt = null;
    this.#cancelWait?.();
    this.#untried = [];
    this.#dialSoon(0);
  }

  /** Dials a successor of the open link. If that fails the link stays as it is. */
  renew(): void {
    if (this.#stopped || this.link?.isOpen !== true || this.isRenewing) return;
    this.#untried = [];
    this.#dial();
  }

  /** The peer accepted us on this link. */
  opened(link: PeerLink): void {
    this.#openedAtMs = this.#services.clock.nowMs();
    this.#failures = 0;
    this.#untried = [];
    this.addresses.itWorked(this.#dialedAddress);
    if (link !== this.#successor) return;
    const before = this.link;
    this.link = link;
    this.#successor = null;
    if (before !== null) {
      this.#predecessor = before;
      this.#services.counters.linksRenewed++;
      link.succeed(before);
    }
  }

  /** Stops dialing, and closes the links gracefully. */
  stop(): void {
    this.#stopped = true;
    this.#cancelWait?.();
    this.#cancelWait = null;
    this.#attempt?.cancel();
    this.#attempt = null;
    for (const link of this.links) {
      link.end(null);
    }
  }

  #dialSoon(delayMs: number): void {
    if (this.#stopped) {
      return;
    }
    this.#cancelWait = this.#services.clock.after(delayMs, () => {
      this.#cancelWait = null;
      this.#dial();
    });
  }

  #dial(): void {
    if (this.#untried.length === 0) this.#untried = this.addresses.all();
    const [address, ...untried] = this.#untried;
    if (address === undefined) {
      this.#failed();
      return;
    }
    this.#untried = untried;
    this.#dialedAddress = address;
    const { connectTimeoutMs, handshakeTimeoutMs } = this.#services.limits;
    const hasOthers = this.addresses.all().length > 1;
    const target = {
      name: this.name,
      address,
      connectTimeoutMs: hasOthers ? Math.min(connectTimeoutMs, handshakeTimeoutMs) : null,
    };
    const attempt = new DialAttempt(target, this.#gate, this.#services, {
      connected: (socket, certificates) => {
        this.#attempt = null;
        this.#begin(socket, certificates);
      },
      failed: (failure) => {
        this.#attempt = null;
        this.#attemptFailed(failure);
      },
    });
    this.#attempt = attempt;
    attempt.start();
  }

  #begin(socket: TLSSocket, certificates: LinkCertificates): void {
    const handlers = { ...this.#handlers, onEnded: this.#linkEnded.bind(this) };
    const options = { certificates, receivesPayload: false };
    const link = new PeerLink(socket, options, this.#services, handlers);
    const isSuccessor = this.link !== null;
    if (isSuccessor) {
      this.#successor = link;
    } else {
      this.link = link;
    }
    link.sayHello({ ...this.#handlers.helloOn(link), successor: isSuccessor });
  }

  #linkEnded(link: PeerLink, error: Error | null): void {
    if (link === this.link) {
      this.#lost(link, error);
      return;
    }
    if (link === this.#successor) this.#successor = null;
    if (link === this.#predecessor) this.#predecessor = null;
    this.#handlers.onEnded(link, error);
  }

  #lost(link: PeerLink, error: Error | null): void {
    // A successor that is still in its handshake serves as the redial.
    this.link = this.#successor;
    this.#successor = null;
    const { clock, limits } = this.#services;
    const openedAtMs = this.#openedAtMs;
    this.#openedAtMs = null;
    this.#handlers.onEnded(link, error);
    if (this.link !== null || this.#attempt !== null) {
      return;
    }
    if (openedAtMs === null) {
      this.#failed();
      return;
    }
    // A link that opens and breaks again and again must not be dialed in a tight loop.
    const held = clock.nowMs() - openedAtMs >= limits.reconnectDelayMaxMs;
    this.#quickBreaks = held ? 0 : this.#quickBreaks + 1;
    this.#dialSoon(this.#quickBreaks <= 1 ? 0 : this.#delayMsAfter(this.#quickBreaks - 1));
  }

  #attemptFailed(failure: DialFailure): void {
    const { worked } = this.addresses;
    const isOnly = this.addresses.all().length <= 1;
    const isGone = failure.refused && (isOnly || failure.address === worked);
    this.#handlers.onDialFailed(this.name, failure, isGone);
    if (this.link === null) this.#failed();
  }

  /** Tries the next address immediately, and backs off after the last one. */
  #failed(): void {
    if (this.#untried.length > 0) {
      this.#dialSoon(0);
      return;
    }
    this.#failures++;
    this.#dialSoon(this.#delayMsAfter(this.#failures));
  }

  #delayMsAfter(failures: number): number {
    const { limits } = this.#services;
    const delayMs = reconnectDelayMs(failures, limits, this.#services.random());
    return this.isUnknownPeer ? delayMs * limits.unknownPeerDelayFactor : delayMs;
  }
}
