/**
 * The replica's transport: the links from one node to all others.
 *
 * Each node dials every other. It sends on the links that it dialed and receives on those that it accepted. Simultaneous dials
 * therefore need no tie-break, and each direction can fail and recover independently.
 *
 *   start()     certificates are checked, the port opens, dialing begins, hellos are exchanged
 *   form()      resolves with the cluster, known from disk, formed with the others or adopted from them (bootstrap.ts)
 *   activate()  payload flows from here on
 *   setMembers() supplies the replicated member table, and is called again at every change
 */
import type { NodeId } from "@ferrite/raft";
import { formatHostPort } from "../../config/host-port.ts";
import type {
  JoinRequest,
  LinkedMembers,
  MemberLinks,
  GossipIntroduction,
  GossipIntroductions,
  IntroducedMember,
  ProbeContact,
  ProbeKey,
  ProbeLinks,
} from "../../engine/membership/membership-ports.ts";
import { NOWHERE, type Location } from "../../engine/membership/regions.ts";
import type { PeerPayload, Transport, TransportEvents } from "../replica/transport.ts";
import type { PeerRefusalReason } from "./connection-refusal.ts";
import { PeerError } from "./errors.ts";
import { Formation } from "./bootstrap/formation.ts";
import { GROUP_ID } from "./codec/frame.ts";
import { clusterTokenHash } from "./bootstrap/genesis.ts";
import type { Hello, HintedMember, SentinelPorts } from "./codec/hello.ts";
import { Introductions } from "./bootstrap/introductions.ts";
import { FlushSchedule } from "./link/flush-schedule.ts";
import type { LinkServices } from "./link/link.ts";
import { DialTargets } from "./dialing/dial-targets.ts";
import type { Genesis, Member } from "../../engine/membership/member.ts";
import { checkPeerNetworkOptions, needsOthers, type PeerNetworkOptions } from "./options.ts";
import { PeerGate } from "./handshake/peer-gate.ts";
import { PeerLinks } from "./peers/peer-links.ts";
import { systemPeerClock, type PeerPorts } from "./ports.ts";
import { EntryPool } from "../../engine/state-machine/entry-pool.ts";
import type { ShardLinkOwner, LinkContext } from "./peers/link-owner.ts";
import { PeerCounters } from "./counters.ts";

export class PeerNetwork implements Transport, MemberLinks, GossipIntroductions, ProbeLinks {
  readonly counters: PeerCounters = new PeerCounters();
  readonly pool: EntryPool = new EntryPool();
  /** Takes over the connections that other shards open on the peer port. */
  shardLinks: ShardLinkOwner | null = null;
  readonly #options: PeerNetworkOptions;
  readonly #ports: PeerPorts;
  readonly #services: LinkServices;
  readonly #tokenHash: string;
  readonly #formation: Formation;
  readonly #table: DialTargets;
  readonly #introductions: Introductions;
  /** By name, as each peer last announced it. It outlasts the link. */
  readonly #locations = new Map<string, Location>();
  #ownIntroduction: GossipIntroduction | null = null;
  readonly #joinListeners: ((request: JoinRequest) => void)[] = [];
  readonly #removedListeners: ((text: string) => void)[] = [];
  #probes: ProbeContact | null = null;
  #probeKeyListener: (from: NodeId, key: ProbeKey) => void = () => undefined;
  /** A member's report that this node was removed, or null. */
  #removedText: string | null = null;
  #cancelAsking: () => void = () => undefined;
  readonly #flushes: FlushSchedule;
  #standbys: readonly NodeId[] = [];
  readonly #gate: PeerGate | null;
  readonly #links: PeerLinks;
  #announce: string;
  #active = false;
  #stopped = false;

  /** @throws PeerError badOption */
  constructor(
    options: PeerNetworkOptions,
    events: TransportEvents,
    ports: Pick<PeerPorts, "logger"> & Partial<PeerPorts>,
  ) {
    checkPeerNetworkOptions(options);
    this.#options = options;
    this.#ports = {
      onRefused: () => undefined,
      clock: systemPeerClock,
      random: Math.random,
      ...ports,
    };
    this.#services = {
      limits: options.limits,
      counters: this.counters,
      pool: this.pool,
      clock: this.#ports.clock,
      random: () => this.#ports.random(),
      logicalNowMs: () => options.logicalNowMs(),
    };
    this.#flushes = new FlushSchedule(this.#ports.clock);
    this.#tokenHash = clusterTokenHash(options.clusterToken);
    this.#table = new DialTargets(
      options.identity,
      options.peers,
      options.discovery?.founders ?? [],
    );
    if (options.genesis !== null) this.#table.begin(options.genesis);
    this.#introductions = new Introductions(options.identity.id);
    this.#introductions.follow(this.#table.members);
    this.#announce = options.announce ?? formatHostPort(options.listen);
    const { credentials, identity } = options;
    const gateOptions = { selfName: identity.name, policy: () => options.policy() };
    this.#gate =
      credentials === null ? null : new PeerGate(credentials, gateOptions, this.#ports.clock);
    this.#links = new PeerLinks({
      options,
      self: identity,
      tokenHash: this.#tokenHash,
      table: this.#table,
      services: this.#services,
      ports: this.#ports,
      events,
      gate: this.#gate,
      shardLinks: () => this.shardLinks,
      formation: () => this.#formation,
      currentHello: () => this.#currentHello(),
      isOutside: () =>
        this.#formation.genesis === null || this.#table.withId(identity.id) === undefined,
      isActive: () => this.#active,
      isStopped: () => this.#stopped,
      joinRequested: (request) => {
        for (const listener of this.#joinListeners) listener(request);
      },
      heard: ({ nodeId: id, name, gossip, location = NOWHERE }) => {
        this.#locations.set(name, location);
        this.#introductions.observe({ id, name }, gossip);
      },
      probeKey: (from, key) => {
        this.#probeKeyListener(from, key);
      },
      removed: (text) => {
        this.#wasRemoved(text);
      },
    });
    this.#formation = new Formation(options, () => this.#self(), this.#ports, {
      announce: () => {
        this.#links.announceHello();
      },
      formed: (genesis) => {
        this.#table.begin(genesis);
        this.#introductions.follow(this.#table.members);
        this.#links.membersChanged();
      },
      forgetLinks: () => {
        this.#links.endAll(
          new Error("restarting cluster bootstrap because a member's data directory changed"),
        );
      },
    });
  }

  /**
   * Opens the peer port and begins to dial. A cluster of one without certificates has no port.
   * @throws PeerError tlsFiles, listen
   */
  async start(): Promise<void> {
    const { listen } = this.#options;
    const gate = this.#gate;
    if (gate === null) {
      if (!needsOthers(this.#options)) return;
      throw new PeerError(
        "tlsFiles",
        "A node with peers needs certificates: set peer-tls-cert-file, peer-tls-key-file and " +
          "peer-tls-ca-cert-file (ferrite certs makes them).",
      );
    }
    const address = await this.#links.listen(gate, listen);
    const listening = formatHostPort({ host: address.address, port: address.port });
    this.#announce = this.#options.announce ?? listening;
    this.#ports.logger.info({ address: this.#announce, listening }, "The peer port is open");
    this.#links.dialAll();
    this.#links.membersChanged();
    this.#askAgain();
  }

  setMembers(linked: LinkedMembers): void {
    this.#table.set(linked);
    this.#introductions.follow(this.#table.members);
    if (this.#stopped) return;
    this.#links.membersChanged();
    this.#links.announceHello();
  }

  onJoinRequest(listener: (request: JoinRequest) => void): void {
    this.#joinListeners.push(listener);
  }

  onRemoved(listener: (text: string) => void): void {
    this.#removedListeners.push(listener);
    if (this.#removedText !== null) listener(this.#removedText);
  }

  introduce(own: GossipIntroduction | null): void {
    this.#ownIntroduction = own;
    this.announce();
  }

  onIntroduced(listener: (members: readonly IntroducedMember[]) => void): void {
    this.#introductions.listen(listener);
  }

  featureLevelOf(id: NodeId): number | null {
    if (id === this.#options.identity.id) return this.#options.featureLevel;
    return this.#links.facts.helloOf(id)?.featureLevel ?? null;
  }

  /** Undefined for a peer that has had no link since this node started. */
  locationOf(name: string): Location | undefined {
    const { identity } = this.#options;
    return name === identity.name ? this.#options.location?.() : this.#locations.get(name);
  }

  /** Sends the current hello on all links. */
  announce(): void {
    if (!this.#stopped) this.#links.announceHello();
  }

  /** The Sentinel ports that a peer has announced. */
  sentinelPortsOf(id: NodeId): SentinelPorts | undefined {
    return this.#links.facts.helloOf(id)?.sentinelPorts;
  }

  announceProbes(contact: ProbeContact): void {
    this.#probes = contact;
    this.#links.announceHello();
  }

  probeContactOf(id: NodeId): ProbeContact | null {
    return this.#links.facts.probeContactOf(id);
  }

  heardBytes(id: NodeId): number | null {
    return this.#links.facts.heardBytes(id);
  }

  excuseStall(id: NodeId): void {
    this.#links.usableTo(id)?.excuseStall();
  }

  sendProbeKey(to: NodeId, key: ProbeKey): boolean {
    const link = this.#links.usableTo(to);
    if (link === null || (link.hello?.probes ?? null) === null) return false;
    const isTaken = link.send({ kind: "probeKey", ...key });
    link.flush();
    return isTaken;
  }

  onProbeKey(listener: (from: NodeId, key: ProbeKey) => void): void {
    this.#probeKeyListener = listener;
  }

  /** Why a running node has no working link with this one, or null. */
  linkProblemOf(name: string): string | null {
    return this.#links.problemOf(name);
  }

  /** Refusals by reason, since the start. */
  get refusals(): Readonly<Record<PeerRefusalReason, number>> {
    return this.#links.refusals.counts;
  }

  /** The expiry of each peer's certificate on the open links, in Unix ms. */
  certificateExpiries(): readonly { readonly peer: string; readonly validUntilMs: number }[] {
    return this.#links.facts.certificateExpiries();
  }

  /** Call this after a policy change. It closes the links that the policy no longer allows. */
  reviewLinks(): void {
    this.#links.review();
  }

  /** What the links to other shards need of this network. Null without certificates. */
  get linkContext(): LinkContext | null {
    const { identity, clusterToken, discovery } = this.#options;
    return (
      this.#gate && {
        selfName: identity.name,
        clusterToken,
        joinToken: () => discovery?.joinToken() ?? "",
        gate: this.#gate,
        services: this.#services,
        refusals: this.#links.refusals,
      }
    );
  }

  /** host:port that other nodes dial. */
  get address(): string {
    return this.#announce;
  }

  /** The ID and initial members of this node's cluster once they are durable, and null before. */
  get genesis(): Genesis | null {
    return this.#formation.genesis;
  }

  /** A description of what the bootstrap is waiting for, or null once the cluster is formed. */
  get formationProblem(): string | null {
    const { problem } = this.#formation;
    const seedsProblem = this.#options.discovery?.seeds?.problem ?? null;
    return problem === null || seedsProblem === null ? problem : `${problem} ${seedsProblem}`;
  }

  /**
   * Waits until this node belongs to a cluster and that is durable.
   * @throws what `persistGenesis` throws; PeerError stopped.
   */
  form(): Promise<Genesis> {
    return this.#formation.begin();
  }

  /**
   * Lets payload through in both directions, and tells the peers so.
   * @throws PeerError outOfOrder before the cluster is formed.
   */
  activate(): void {
    if (this.#formation.genesis === null) {
      throw new PeerError("outOfOrder", "A node cannot be active before its cluster is formed.");
    }
    this.#active = true;
    this.#links.announceHello();
    this.#links.reportAllConnected();
  }

  send(to: NodeId, payload: PeerPayload): boolean {
    const link = this.#links.usableTo(to);
    if (link === null) {
      this.counters.droppedNoLink++;
      return false;
    }
    if (!link.send(payload)) {
      return false;
    }
    const isDelayed =
      this.#standbys.length > 0 &&
      payload.kind === "raft" &&
      payload.message.kind === "append" &&
      this.#standbys.includes(to);
    if (isDelayed) this.#flushes.addLater(link);
    else this.#flushes.add(link);
    return true;
  }

  connected(peer: NodeId): boolean {
    return this.#links.usableTo(peer) !== null;
  }

  /** Hands everything sent since the last flush to the sockets, in one write per peer. */
  flush(): void {
    this.#flushes.flush();
  }

  /** Log entries for these members are sent with a short delay, which takes most of their cost off the writes. */
  setStandbys(ids: readonly NodeId[]): void {
    this.#standbys = ids;
  }

  /** The bytes that are queued for a peer. */
  queuedBytes(peer: NodeId): number {
    return this.#links.usableTo(peer)?.queuedBytes ?? 0;
  }

  /** Sends the queued frames, then closes all links and the port. */
  async stop(): Promise<void> {
    if (this.#stopped) {
      return;
    }
    this.#stopped = true;
    this.#flushes.flushAll();
    this.#active = false;
    this.#cancelAsking();
    this.#formation.stop();
    this.shardLinks?.stop();
    await this.#links.close();
  }

  /** A joining node repeats its request, because the member that receives it may be new or may have forgotten it. */
  #askAgain(): void {
    const { clock, limits } = this.#services;
    this.#cancelAsking = clock.after(limits.joinAskIntervalMs, () => {
      if (this.#isOutside()) this.#links.announceHello();
      this.#askAgain();
    });
  }

  /** Whether this node knows of a cluster that does not list it as a member. */
  #isOutside(): boolean {
    if (this.#formation.genesis === null) return this.#formation.isAsking;
    return this.#table.withId(this.#options.identity.id) === undefined;
  }

  #wasRemoved(text: string): void {
    if (this.#removedText !== null || this.#stopped) return;
    this.#removedText = text;
    this.#ports.logger.error({ text }, "This node is not a member of its cluster any more");
    for (const listener of this.#removedListeners) listener(text);
  }

  /** The members with their latest known addresses, to help peers that cannot find each other directly. */
  #hintedMembers(): readonly HintedMember[] {
    if (this.#formation.genesis === null)
      return this.#links.facts.metOf(this.#formation.expectedNames);
    const own = this.#options.identity.name;
    return this.#table.members.map(({ id, name, peerAddress }): HintedMember => {
      const heard = name === own ? this.#announce : this.#links.facts.heardAddressOf(name);
      return { id, name, peerAddress: heard ?? peerAddress };
    });
  }

  #self(): Member {
    const { identity, clientAnnounce } = this.#options;
    return {
      id: identity.id,
      name: identity.name,
      peerAddress: this.#announce,
      clientAddress: clientAnnounce,
    };
  }

  #currentHello(): Hello {
    const self = this.#self();
    return {
      groupId: GROUP_ID,
      nodeId: self.id,
      name: self.name,
      tokenHash: this.#tokenHash,
      peerAddress: self.peerAddress,
      clientAddress: self.clientAddress,
      expected: this.#formation.saidNames,
      promise: this.#formation.promise,
      genesis: this.#formation.genesis,
      active: this.#active,
      certificate: this.#gate?.ownFingerprint ?? null,
      successor: false,
      inquiry: false,
      joinProof: null,
      featureLevel: this.#options.featureLevel,
      version: this.#options.version,
      tlsAddress: this.#options.tlsAddress,
      sentinelPorts: this.#options.sentinelPorts,
      location: this.#options.location?.(),
      probes: this.#probes,
      members: this.#hintedMembers(),
      gossip: this.#ownIntroduction,
    };
  }
}
