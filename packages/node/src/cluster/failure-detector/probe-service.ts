/** Connects the prober to the UDP port, the keys, the membership and the real clock. */
import type { NodeId } from "@ferrite/raft";
import {
  UNWATCHED,
  type LivenessView,
  type MemberHealth,
  type MemberLiveness,
} from "../replica/members/liveness-view.ts";
import { formatHostPort, type HostPort } from "../../config/host-port.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { ProbeContact, ProbeLinks } from "../../engine/membership/membership-ports.ts";
import { AddressCache } from "./address-cache.ts";
import { BlockedMembers } from "./blocked-members.ts";
import { BusyNotifier, type BusyThread } from "./busy-notifier.ts";
import { ProbeCounters } from "./counters.ts";
import { DatagramPort } from "./datagram-port.ts";
import { KeyRotation } from "./key-rotation.ts";
import { KeyRing } from "./key-ring.ts";
import { MEMBER_DATAGRAMS_PER_SECOND_MAX, TURN_MS } from "./limits.ts";
import { CheckSchedule } from "./check-schedule.ts";
import type { ProbeMessage } from "./message.ts";
import { FixedWindowCounter } from "../../platform/os/fixed-window-counter.ts";
import { Prober, type FollowedLeader, type ProberOptions } from "./prober.ts";
import { Opener, Sealer } from "./sealed-datagram.ts";

const SESSION_BYTES = 16;

export interface ProbeServiceOptions extends ProberOptions {
  readonly self: NodeId;
  /** The address to listen on. */
  readonly host: string;
  readonly port: number | "usual";
  /** The host:port announced to other members. Null means `announceHost` with the port that was opened. */
  readonly announce: string | null;
  readonly announceHost: string;
}

export interface ProbedReplica {
  /** All members, including this node. */
  members(): readonly { readonly id: NodeId; readonly name: string }[];
  term(): number;
  leader(): NodeId | null;
  leaderSilenceMs(): number;
  /** How long the leader may be silent before it is pinged. Longer when idle, as heartbeats are then less frequent. */
  leaderQuietMs(): number;
  suspectLeader(leader: NodeId): void;
  /**
   * Reports that `peer`, which is or follows `leader`, has been running commands for `busyMs`. Returns whether that
   * explains its silence: false if it names another leader than this node's, or has been busy for so long that it
   * counts as hung.
   */
  peerBusy(peer: NodeId, leader: NodeId, busyMs: number): boolean;
}

export interface ProbeServicePorts {
  readonly links: ProbeLinks;
  readonly replica: ProbedReplica;
  readonly thread: BusyThread;
  readonly logger: ServerLogger;
  randomBytes(count: number): Buffer;
  lookup(host: string): Promise<string>;
}

export class ProbeService implements LivenessView {
  readonly counters: ProbeCounters = new ProbeCounters();
  readonly #options: ProbeServiceOptions;
  readonly #ports: ProbeServicePorts;
  readonly #session: string;
  readonly #port: DatagramPort;
  readonly #keys = new KeyRing();
  readonly #rotation: KeyRotation;
  readonly #sealer: Sealer;
  readonly #opener: Opener;
  readonly #notifier: BusyNotifier;
  readonly #prober: Prober;
  readonly #addresses: AddressCache;
  readonly #blocked: BlockedMembers;
  /** Each member's last announced address and session (a random ID of its process). They outlive its TLS link. */
  readonly #contacts = new Map<NodeId, ProbeContact>();
  readonly #rates = new FixedWindowCounter();
  #names: ReadonlyMap<NodeId, string> = new Map();
  #nextTurnMs = 0;
  readonly #looks: CheckSchedule;
  #openProblem: string | null = null;
  address: string | null = null;

  constructor(options: ProbeServiceOptions, ports: ProbeServicePorts) {
    this.#options = options;
    this.#ports = ports;
    this.#session = ports.randomBytes(SESSION_BYTES).toString("hex");
    this.#sealer = new Sealer(options.self, this.#session);
    const { self, host } = options;
    const sender = { self, host, session: this.#session, counter: this.#sealer.counter };
    this.#notifier = new BusyNotifier(sender, ports.thread, ports.logger);
    this.#opener = new Opener(options.self, this.#keys, (id) => this.#contactOf(id));
    this.#rotation = new KeyRotation(this.#keys, ports);
    this.#addresses = new AddressCache((host) => ports.lookup(host));
    this.#blocked = new BlockedMembers(ports.logger);
    this.#port = new DatagramPort(options.host, options.port, {
      onOpened: (port) => this.#opened(port),
      onOpenFailed: (error) => this.#openFailed(error),
      onDatagram: (bytes) => this.#received(bytes),
      onSendFailed: () => this.counters.sendFailures++,
      onFlood: () => this.counters.floods++,
    });
    this.#prober = new Prober(options, {
      self: options.self,
      send: (to, message) => this.#send(to, message),
      heardBytes: (id) => ports.links.heardBytes(id),
      leader: () => this.#leader(),
      random: () => ports.randomBytes(4).readUInt32LE(0) / 2 ** 32,
      changed: (id, health, before) => this.#changed(id, health, before),
      leaderSuspected: (leader) => this.#leaderSuspected(leader),
    });
    this.#looks = new CheckSchedule({
      nowMs: () => performance.now(),
      after: (delayMs, run) => {
        const timer = setTimeout(run, delayMs);
        timer.unref();
        return () => clearTimeout(timer);
      },
      look: (nowMs) => this.#look(nowMs),
      isWaiting: () => this.#isReady() && this.#prober.isWaiting,
    });
    ports.links.onProbeKey((from, key) => this.#keys.offer(from, key));
  }

  stop(): void {
    this.#looks.stop();
    this.#notifier.stop();
    this.#port.close();
  }

  /** Commands begin to run, and may block the event loop. */
  turnBegins(): void {
    if (this.#notifier.leader !== this.#ports.replica.leader())
      this.#planNotices(performance.now());
    this.#notifier.turnBegins();
  }

  turnEnds(): void {
    this.#notifier.turnEnds();
  }

  of(id: NodeId): MemberLiveness {
    const member = this.#prober.member(id);
    if (member === undefined) return UNWATCHED;
    const { health, silentSinceMs, answeredAtMs, times } = member;
    const unixMs = (atMs: number): number => Math.round(Date.now() - performance.now() + atMs);
    return {
      health,
      pingSentMs: silentSinceMs === null ? null : unixMs(silentSinceMs),
      pongReceivedMs: Number.isFinite(answeredAtMs) ? unixMs(answeredAtMs) : null,
      responseMs: times.isKnown ? times.meanMs : null,
      phi: silentSinceMs === null ? 0 : times.phi(performance.now() - silentSinceMs),
    };
  }

  /** The liveness of all other members. */
  watched(): (MemberLiveness & { readonly name: string })[] {
    return [...this.#names]
      .filter(([id]) => id !== this.#options.self)
      .map(([id, name]) => ({ ...this.of(id), name }));
  }

  /** Call this at every tick of the replica. */
  look(): void {
    this.#looks.ticked();
  }

  /** Without a key and a port, no ping can be sent, so silence means nothing. */
  #isReady(): boolean {
    return this.#keys.newest !== null && this.address !== null;
  }

  #look(nowMs: number): number {
    if (nowMs >= this.#nextTurnMs) this.#takeTurn(nowMs);
    return Math.min(this.#isReady() ? this.#prober.tick(nowMs) : TURN_MS, TURN_MS);
  }

  #takeTurn(nowMs: number): void {
    this.#nextTurnMs = nowMs + TURN_MS;
    this.#port.keepOpen(nowMs);
    this.#followMembers();
    const { replica } = this.#ports;
    const [leader, term] = [replica.leader(), replica.term()];
    if (leader === this.#options.self) {
      const others = [...this.#names.keys()].filter((id) => id !== this.#options.self);
      this.#rotation.lead(term, others, nowMs);
    } else {
      this.#rotation.leave();
      this.#keys.follow(leader, term, nowMs);
    }
    this.#blocked.look(this.#prober.members(), this.#blockedPorts, nowMs);
    this.#planNotices(nowMs);
  }

  #planNotices(nowMs: number): void {
    // While a command blocks the event loop, another thread tells the peers that this node is busy. The datagram key
    // may be rotated meanwhile, so that thread gets both the key in use and the newest one.
    const keys = [...new Set([this.#keys.sealing(nowMs), this.#keys.newest])];
    this.#notifier.plan({
      leader: this.#ports.replica.leader(),
      keys: keys
        .filter((key) => key !== null)
        .map((key) => ({ id: key.id, secret: key.of(this.#options.self, this.#session) })),
      receivers: [...this.#names.keys()].flatMap((id) => {
        const address = this.#addressOf(id, nowMs);
        return address === null ? [] : [{ id, address }];
      }),
    });
  }

  readonly #blockedPorts = {
    isLinked: (id: NodeId): boolean => this.#ports.links.probeContactOf(id) !== null,
    nameOf: (id: NodeId): string => this.#names.get(id) ?? id,
  };

  #followMembers(): void {
    const members = this.#ports.replica.members();
    const isSame =
      members.length === this.#names.size && members.every(({ id }) => this.#names.has(id));
    if (isSame) return;
    this.#names = new Map(members.map(({ id, name }) => [id, name]));
    this.#prober.setMembers([...this.#names.keys()]);
    const ids = new Set(this.#names.keys());
    this.#opener.keepOnly(ids);
    for (const id of this.#contacts.keys()) if (!ids.has(id)) this.#contacts.delete(id);
    this.#addresses.keepOnly(ids);
  }

  /** Null for a non-member. */
  #contactOf(id: NodeId): ProbeContact | null {
    if (!this.#names.has(id) || id === this.#options.self) return null;
    const said = this.#ports.links.probeContactOf(id);
    if (said !== null) this.#contacts.set(id, said);
    return said ?? this.#contacts.get(id) ?? null;
  }

  #leader(): FollowedLeader | null {
    const { replica } = this.#ports;
    const id = replica.leader();
    if (id === null || id === this.#options.self) return null;
    return { id, silenceMs: replica.leaderSilenceMs(), quietMs: replica.leaderQuietMs() };
  }

  #send(to: NodeId, message: ProbeMessage): void {
    const nowMs = performance.now();
    const key = this.#keys.sealing(nowMs);
    const address = this.#addressOf(to, nowMs);
    if (key === null || address === null) return;
    this.#port.send(this.#sealer.seal(key, to, message), address);
    this.counters.sent++;
  }

  #addressOf(id: NodeId, nowMs: number): HostPort | null {
    const contact = this.#contactOf(id);
    if (contact === null) return null;
    const isSilent = this.#prober.member(id)?.health !== "alive";
    return this.#addresses.find(id, contact.address, isSilent, nowMs);
  }

  #received(bytes: Buffer): void {
    const nowMs = performance.now();
    this.counters.received++;
    const opened = this.#opener.open(bytes, nowMs);
    if ("dropped" in opened) {
      this.counters.dropped[opened.dropped]++;
      return;
    }
    const { kind, target, nonce } = opened.message;
    // A "busy" datagram says that the sender is alive but blocked by a command. These are exempt from the per-member
    // rate limit, because several seconds' worth arrive at once after this node was blocked itself.
    if (kind === "busy") {
      if (!this.#ports.replica.peerBusy(opened.from, target, nonce)) return;
      this.#ports.links.excuseStall(opened.from);
    } else if (!this.#rates.take(MEMBER_DATAGRAMS_PER_SECOND_MAX, nowMs, opened.from)) {
      this.counters.dropped.tooMany++;
      return;
    }
    this.#prober.receive(opened.from, opened.message, nowMs);
    this.#looks.received();
  }

  #opened(port: number): void {
    if (this.#openProblem !== null) this.#ports.logger.info({ port }, "The UDP port is open now");
    this.#openProblem = null;
    if (this.address !== null) return;
    const { announce, announceHost } = this.#options;
    this.address = announce ?? formatHostPort({ host: announceHost, port });
    this.#ports.logger.info(
      { address: this.address, port },
      "The failure detector is listening (UDP)",
    );
    this.#ports.links.announceProbes({ address: this.address, session: this.#session });
  }

  #openFailed({ message }: Error): void {
    if (this.#openProblem !== null) return;
    this.#openProblem = message;
    const text =
      "The UDP port for pings (gossip-port) cannot be opened and will be retried. Without " +
      "pings, a hung member is detected later";
    this.#ports.logger.warn({ error: message }, text);
  }

  #changed(id: NodeId, health: MemberHealth, before: MemberHealth): void {
    const fields = { member: this.#names.get(id), before, health };
    if (health === "alive") {
      if (before !== "unknown") this.#ports.logger.info(fields, "A member responds to pings again");
      return;
    }
    if (before !== "suspected") this.counters.suspicions++;
    this.#ports.logger.warn(fields, "A member does not respond to pings");
  }

  #leaderSuspected(leader: NodeId): void {
    this.counters.leaderSuspicions++;
    const silenceMs = Math.round(this.#ports.replica.leaderSilenceMs());
    const fields = { leader: this.#names.get(leader), silenceMs };
    this.#ports.logger.warn(
      fields,
      "Neither this node nor the others can reach the leader: starting an election early",
    );
    this.#ports.replica.suspectLeader(leader);
  }
}
