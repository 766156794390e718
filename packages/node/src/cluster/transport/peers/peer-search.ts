/**
 * Searches the seed addresses while a peer is missing. It asks each address which node is there, and passes the address to the dialer if
 * that node is a cluster member or a founder, that is, one of the nodes configured to bootstrap the cluster together.
 *
 *     a peer is missing ──> look up the seeds ──> ask at each address ──> wait, longer each time ──┐
 *             ^____________________________________________________________________________________│
 *
 * The search stops when all peers are connected, and resumes when one becomes unreachable.
 */
import type { Admission, AdmissionOwner } from "./admission.ts";
import type { DialFailure } from "../dialing/dial-attempt.ts";
import { refusalOfIdentity } from "./hello-check.ts";
import { claimsMembership, type Hello } from "../codec/hello.ts";
import { inquire, type InquiryHandlers } from "../dialing/inquiry.ts";
import type { PeerLink } from "../link/link.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";
import { reconnectDelayMs } from "../dialing/reconnect-delay.ts";
import type { RefusalHandler } from "./refusal-handler.ts";
import type { SeedSource } from "../options.ts";

/** Every nth round also queries the addresses of connected peers, because a load balancer may have other nodes behind them. */
const LOOKS_FOR_ALL = 4;

export interface SearchOwner extends AdmissionOwner {
  readonly admission: Admission;
  readonly refusalHandler: RefusalHandler;
}

export class PeerSearch {
  readonly #source: SeedSource;
  readonly #gate: PeerGate;
  readonly #owner: SearchOwner;
  readonly #complaints: LogLimiter;
  /** Cancels each running inquiry. */
  readonly #inquiries = new Set<() => void>();
  /** The name that last responded at each address. */
  #answers = new Map<string, string>();
  readonly #endListening: () => void;
  #cancelWait: (() => void) | null = null;
  #isLooking = false;
  /** Whether `expedite` was called during the current round. */
  #isExpedited = false;
  /** Consecutive rounds after which a peer was still missing. */
  #rounds = 0;
  #hasLooked = false;
  #isStopped = false;

  constructor(source: SeedSource, gate: PeerGate, owner: SearchOwner) {
    this.#source = source;
    this.#gate = gate;
    this.#owner = owner;
    this.#complaints = new LogLimiter(owner.services.limits.repeatedLogIntervalMs);
    this.#endListening = source.onChange(() => {
      this.expedite();
    });
  }

  /** Starts a search for an unreachable peer, unless one is running or scheduled. */
  wake(): void {
    if (this.#isLooking || this.#cancelWait !== null) return;
    this.#plan();
  }

  /** Resets the back-off, because something has changed. */
  expedite(): void {
    // Repeated calls must not postpone the round that the first one scheduled.
    if (this.#rounds === 0 && this.#cancelWait !== null) return;
    this.#rounds = 0;
    if (this.#isLooking) {
      this.#isExpedited = true;
      return;
    }
    this.#cancelWait?.();
    this.#cancelWait = null;
    this.#plan();
  }

  stop(): void {
    this.#isStopped = true;
    this.#endListening();
    this.#cancelWait?.();
    for (const cancel of this.#inquiries) cancel();
  }

  #plan(): void {
    if (this.#isStopped) return;
    if (!this.#isPeerUnlinked()) {
      this.#rounds = 0;
      return;
    }
    const { services } = this.#owner;
    const { clock, limits } = services;
    const delays = {
      reconnectDelayMinMs: limits.searchDelayMinMs,
      reconnectDelayMaxMs: limits.searchDelayMaxMs,
    };
    // Rounds are always separated by a pause, however often `expedite` is called.
    const chance = this.#rounds === 0 ? 1 : services.random();
    const pauseMs = reconnectDelayMs(Math.max(1, this.#rounds), delays, chance);
    const delayMs = this.#hasLooked ? pauseMs : 0;
    this.#cancelWait = clock.after(delayMs, () => {
      this.#cancelWait = null;
      void this.#look();
    });
  }

  async #look(): Promise<void> {
    this.#isLooking = true;
    this.#hasLooked = true;
    this.#rounds++;
    const found = await this.#source.look();
    this.#answers = new Map([...this.#answers].filter(([address]) => found.includes(address)));
    const addresses = [...found];
    const askNext = async (): Promise<void> => {
      for (let next = addresses.shift(); next !== undefined; next = addresses.shift()) {
        if (this.#isStopped) return;
        // Check just before asking, because the peer may have connected meanwhile.
        if (!this.#isReached(next)) await this.#ask(next);
      }
    };
    const { inquiriesMax } = this.#owner.services.limits;
    await Promise.all(Array.from({ length: inquiriesMax }, askNext));
    this.#isLooking = false;
    if (this.#isStopped) return;
    this.#owner.formation.searched();
    if (this.#isExpedited) this.#rounds = 0;
    this.#isExpedited = false;
    this.#plan();
  }

  #ask(address: string): Promise<void> {
    const handlers: InquiryHandlers = {
      helloOn: (link) => this.#owner.admission.helloOn(link),
      onHello: (link, hello) => {
        this.#answered(link, hello, address);
      },
      onRefusal: (link, { reason, text }) => {
        const fields = { remote: link.remote, reason, text };
        this.#complain(`refused ${reason}`, fields, "A node at the seeds refuses this one");
      },
      onFailed: (failure) => {
        this.#failed(failure);
      },
    };
    return inquire(address, this.#gate, this.#owner.services, handlers, this.#inquiries);
  }

  #answered(link: PeerLink, hello: Hello, address: string): void {
    if (this.#isStopped) return;
    // The seeds may include this node itself.
    if (hello.nodeId === this.#owner.self.id) return;
    const { admission, refusalHandler } = this.#owner;
    const refusal = refusalOfIdentity(hello, admission.contextOf(link, hello));
    if (refusal !== null) {
      const certificate = link.certificates.peer;
      refusalHandler.notify(refusal, {
        side: "dialed",
        remote: address,
        peer: hello.name,
        certificate,
      });
      return;
    }
    this.#answers.set(address, hello.name);
    const formation = this.#owner.formation;
    // Tell bootstrap about any existing cluster, so that this node does not form a second one.
    if (claimsMembership(hello)) formation.observe(hello);
    if (!this.#isWanted(hello)) return;
    const { table } = this.#owner;
    const isChange = table.find(hello.name, claimsMembership(hello) ? hello.nodeId : null);
    const vouches = claimsMembership(hello) && hello.members !== null;
    if ((vouches && table.vouch(hello.name, hello.members)) || isChange) this.#owner.follow();
    this.#owner.peers.named(hello.name)?.dialer.foundAt(address);
  }

  #failed({ address, error, refusal, certificate }: DialFailure): void {
    if (refusal === null) {
      const fields = { address, error: error.message };
      this.#complain(`failed ${address}`, fields, "No node responds at a seed address");
    } else {
      const about = { side: "dialed", remote: address, peer: null, certificate } as const;
      this.#owner.refusalHandler.notify(refusal, about);
    }
  }

  #complain(key: string, fields: Record<string, unknown>, message: string): void {
    const { logger, clock } = this.#owner.ports;
    const passed = this.#complaints.pass(key, clock.nowMs());
    if (passed !== null) logger.info({ ...fields, suppressed: passed.suppressed }, message);
  }

  /**
   * Whether to connect to this node. Once this node has a cluster, it wants that cluster's members. Until then it wants any cluster's
   * members and, if it is itself listed to bootstrap the cluster (`expectedNames`), the other listed nodes.
   */
  #isWanted(hello: Hello): boolean {
    const { genesis, expectedNames } = this.#owner.formation;
    if (genesis === null) {
      const { name } = this.#owner.self;
      return claimsMembership(hello) || [name, hello.name].every((x) => expectedNames.includes(x));
    }
    if (hello.genesis?.clusterId !== genesis.clusterId) return false;
    if (this.#owner.table.isRemoved(hello.nodeId)) return false;
    return claimsMembership(hello) || this.#owner.table.named(hello.name) !== undefined;
  }

  #isPeerUnlinked(): boolean {
    return this.#owner.isOutside() || this.#owner.peers.isPeerUnlinked;
  }

  /**
   * Whether an address can be skipped because its node is connected. It is still queried periodically, since a load balancer may lead
   * to another node.
   */
  #isReached(address: string): boolean {
    const name = this.#answers.get(address);
    const peer = this.#owner.peers
      .all()
      .find(({ name: each, dialer }) => each === name || dialer.addresses.worked === address);
    const link = peer?.dialer.link ?? null;
    if (link?.isOpen !== true) return false;
    return this.#rounds % LOOKS_FOR_ALL !== 0;
  }
}
