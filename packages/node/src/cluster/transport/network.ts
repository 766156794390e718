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
import type { PeerPayload, Transport } from "../replica/transport.ts";
import type { PeerRefusalReason } from "./connection-refusal.ts";
import { PeerError } from "./errors.ts";
import { Formation } from "./bootstrap/formation.ts";
import { GROUP_ID } from "./codec/frame.ts";
import {
  claimsMembership,
  listedMembers,
  type Hello,
  type HintedMember,
  type ClientPorts,
} from "./codec/hello.ts";
import { HISTORY_REPORT_MS, type DiskHistory } from "./disk-history.ts";
import { Introductions } from "./bootstrap/introductions.ts";
import { FlushSchedule } from "./link/flush-schedule.ts";
import type { Genesis, Member } from "../../engine/membership/member.ts";
import { needsOthers } from "./options.ts";
import { PeerLinks } from "./peers/peer-links.ts";
import type { LinkContext } from "./peers/link-owner.ts";
import { linksOf } from "./peers/peer-directory.ts";
import type { PeerLink } from "./link/link.ts";

export class PeerNetwork
  extends PeerLinks
  implements Transport, MemberLinks, GossipIntroductions, ProbeLinks
{
  readonly formation: Formation = new Formation(this);
  readonly #introductions = new Introductions(this.self.id);
  /** By name, as each peer last announced it. It outlasts the link. */
  readonly #locations = new Map<string, Location>();
  /** By name too. A member stays in CLUSTER NODES while its link is down. */
  readonly #clusterPorts = new Map<string, ClientPorts | undefined>();
  readonly #withoutUsers = new Set<string>();
  #ownIntroduction: GossipIntroduction | null = null;
  readonly #joinListeners: ((request: JoinRequest) => void)[] = [];
  readonly #removedListeners: ((text: string) => void)[] = [];
  #probes: ProbeContact | null = null;
  /** A member's report that this node was removed, or null. */
  #removedText: string | null = null;
  #cancelAsking: () => void = () => undefined;
  #history: DiskHistory | null = null;
  #onOlderCopy: (text: string) => void = () => undefined;
  #isOlderCopy = false;
  #cancelReports: () => void = () => undefined;
  readonly #flushes = new FlushSchedule(this.ports.clock);
  #standbys: readonly NodeId[] = [];
  #announce = this.options.announce ?? formatHostPort(this.options.listen);

  constructor(...settings: ConstructorParameters<typeof PeerLinks>) {
    super(...settings);
    this.#introductions.follow(this.table.members);
  }

  /**
   * Opens the peer port and begins to dial. A cluster of one without certificates has no port.
   * @throws PeerError tlsFiles, listen
   */
  async start(): Promise<void> {
    const { listen } = this.options;
    const gate = this.gate;
    if (gate === null) {
      if (!needsOthers(this.options)) return;
      throw new PeerError(
        "tlsFiles",
        "A node with peers needs certificates: set peer-tls-cert-file, peer-tls-key-file and " +
          "peer-tls-ca-cert-file (ferrite certs makes them).",
      );
    }
    const address = await this.listen(gate, listen);
    const listening = formatHostPort({ host: address.address, port: address.port });
    this.#announce = this.options.announce ?? listening;
    this.ports.logger.info({ address: this.#announce, listening }, "The peer port is open");
    this.formation.listen();
    this.dialAll();
    this.membersChanged();
    this.#askAgain();
  }

  setMembers(linked: LinkedMembers): void {
    this.table.set(linked);
    this.#introductions.follow(this.table.members);
    if (this.isStopped) return;
    this.membersChanged();
    this.announceHello();
  }

  onJoinRequest(listener: (request: JoinRequest) => void): void {
    this.#joinListeners.push(listener);
  }

  onRemoved(listener: (text: string) => void): void {
    this.#removedListeners.push(listener);
    if (this.#removedText !== null) listener(this.#removedText);
  }

  /** Compares the disks' histories from now on. Call it before Raft uses the links. After `onOlderCopy`, no payload flows. */
  watchHistory(history: DiskHistory, onOlderCopy: (text: string) => void): void {
    this.#history = history;
    this.#onOlderCopy = onOlderCopy;
    for (const { hello, isOpen, isAsking } of this.allLinks())
      if (hello !== null && isOpen && !isAsking) this.#compareHistory(hello);
    if (this.gate !== null) this.#reportHistory(history, -1);
  }

  #reportHistory(history: DiskHistory, reportedIndex: number): void {
    if (this.isStopped) return;
    const { keptIndex } = history.report();
    if (keptIndex > reportedIndex) this.announceHello();
    this.#cancelReports = this.services.clock.after(HISTORY_REPORT_MS, () =>
      this.#reportHistory(history, keptIndex),
    );
  }

  #compareHistory({ nodeId, name, history }: Hello): void {
    const missing =
      history === undefined ? null : (this.#history?.observe(nodeId, history) ?? null);
    if (missing === null || this.#isOlderCopy) return;
    this.#isOlderCopy = true;
    this.isActive = false;
    this.#onOlderCopy(`"${name}" has seen ${missing}`);
  }

  introduce(own: GossipIntroduction | null): void {
    this.#ownIntroduction = own;
    this.announce();
  }

  onIntroduced(listener: (members: readonly IntroducedMember[]) => void): void {
    this.#introductions.listen(listener);
  }

  featureLevelOf(id: NodeId): number | null {
    if (id === this.options.identity.id) return this.options.featureLevel;
    return this.#helloOf(id)?.featureLevel ?? null;
  }

  /** Undefined for a peer that has had no link since this node started. */
  locationOf(name: string): Location | undefined {
    const { identity } = this.options;
    return name === identity.name ? this.options.location?.() : this.#locations.get(name);
  }

  /** Sends the current hello on all links. */
  announce(): void {
    if (!this.isStopped) this.announceHello();
  }

  /** The Sentinel ports that a peer has announced. */
  sentinelPortsOf(id: NodeId): ClientPorts | undefined {
    return this.#helloOf(id)?.sentinelPorts;
  }

  /** The cluster ports that a peer has last announced. */
  clusterPortsOf(name: string): ClientPorts | undefined {
    return this.#clusterPorts.get(name);
  }

  /** True unless the peer has announced that its configuration has no users. */
  mayHaveInitialUsers(name: string): boolean {
    return !this.#withoutUsers.has(name);
  }

  announceProbes(contact: ProbeContact): void {
    this.#probes = contact;
    this.announceHello();
  }

  excuseStall(id: NodeId): void {
    this.usableTo(id)?.excuseStall();
  }

  sendProbeKey(to: NodeId, key: ProbeKey): boolean {
    const link = this.usableTo(to);
    if (link === null || (link.hello?.probes ?? null) === null) return false;
    const isTaken = link.send({ kind: "probeKey", ...key });
    link.flush();
    return isTaken;
  }

  onProbeKey(listener: (from: NodeId, key: ProbeKey) => void): void {
    this.probeKeyListener = listener;
  }

  /** Refusals by reason, since the start. */
  get refusals(): Readonly<Record<PeerRefusalReason, number>> {
    return this.refusalHandler.counts;
  }

  /** What the links to other shards need of this network. Null without certificates. */
  get linkContext(): LinkContext | null {
    const { identity, clusterToken, discovery } = this.options;
    return (
      this.gate && {
        selfName: identity.name,
        clusterToken,
        joinToken: () => discovery?.joinToken() ?? "",
        gate: this.gate,
        services: this.services,
        refusals: this.refusalHandler,
      }
    );
  }

  /** host:port that other nodes dial. */
  get address(): string {
    return this.#announce;
  }

  /** The ID and initial members of this node's cluster once they are durable, and null before. */
  get genesis(): Genesis | null {
    return this.formation.genesis;
  }

  /** A description of what the bootstrap is waiting for, or null once the cluster is formed. */
  get formationProblem(): string | null {
    const { problem } = this.formation;
    const seedsProblem = this.options.discovery?.seeds?.problem ?? null;
    return problem === null || seedsProblem === null ? problem : `${problem} ${seedsProblem}`;
  }

  /**
   * Waits until this node belongs to a cluster and that is durable.
   * @throws what `persistGenesis` throws; PeerError stopped.
   */
  form(): Promise<Genesis> {
    return this.formation.begin();
  }

  /**
   * Lets payload through in both directions, and tells the peers so.
   * @throws PeerError outOfOrder before the cluster is formed.
   */
  activate(): void {
    if (this.formation.genesis === null) {
      throw new PeerError("outOfOrder", "A node cannot be active before its cluster is formed.");
    }
    this.isActive = !this.#isOlderCopy;
    this.announceHello();
    this.reportAllConnected();
  }

  send(to: NodeId, payload: PeerPayload): boolean {
    const link = this.usableTo(to);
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
    return this.usableTo(peer) !== null;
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
    return this.usableTo(peer)?.queuedBytes ?? 0;
  }

  /** Sends the queued frames, then closes all links and the port. */
  async stop(): Promise<void> {
    if (this.isStopped) {
      return;
    }
    this.isStopped = true;
    this.#flushes.flushAll();
    this.isActive = false;
    this.#cancelAsking();
    this.#cancelReports();
    this.formation.stop();
    this.shardLinks?.stop();
    await this.close();
  }

  /** A joining node repeats its request, because the member that receives it may be new or may have forgotten it. */
  #askAgain(): void {
    const { clock, limits } = this.services;
    this.#cancelAsking = clock.after(limits.joinAskIntervalMs, () => {
      if (this.#isUnlisted()) this.announceHello();
      this.#askAgain();
    });
  }

  /** Whether this node knows of a cluster that does not list it as a member. */
  #isUnlisted(): boolean {
    if (this.formation.genesis === null) return this.formation.isAsking;
    return this.table.withId(this.options.identity.id) === undefined;
  }

  /**
   * The sorted names of the members that run with a new node ID and wait to replace their former one, as far as the links show. This
   * node may be among them.
   */
  rejoiningNames(): readonly string[] {
    const hellos = this.allLinks().flatMap(({ hello, isOpen }) => (isOpen && hello) || []);
    const known = [
      this.table.members,
      ...hellos.filter(claimsMembership).map(listedMembers),
    ].flat();
    const asking = this.admission.asking.flatMap(({ hello }) =>
      hello === null ? [] : [{ id: hello.nodeId, name: hello.name }],
    );
    return [this.self, ...asking]
      .filter(({ id }) => !known.some((member) => member.id === id))
      .filter(({ name }) => known.some((member) => member.name === name))
      .map(({ name }) => name)
      .toSorted();
  }

  protected removed(text: string): void {
    if (this.#removedText !== null || this.isStopped) return;
    this.#removedText = text;
    this.ports.logger.error({ text }, "This node is not a member of its cluster any more");
    for (const listener of this.#removedListeners) listener(text);
  }

  /** The members with their latest known addresses, to help peers that cannot find each other directly. */
  #hintedMembers(): readonly HintedMember[] {
    if (this.formation.genesis === null) return this.#metOf(this.formation.expectedNames);
    const own = this.options.identity.name;
    return this.table.members.map(({ id, name, peerAddress }): HintedMember => {
      const heard = name === own ? this.#announce : this.#heardAddressOf(name);
      return { id, name, peerAddress: heard ?? peerAddress };
    });
  }

  member(): Member {
    const { id, name } = this.self;
    return { id, name, peerAddress: this.#announce, clientAddress: this.options.clientAnnounce };
  }

  currentHello(): Hello {
    const self = this.member();
    return {
      groupId: GROUP_ID,
      nodeId: self.id,
      name: self.name,
      tokenHash: this.tokenHash,
      peerAddress: self.peerAddress,
      clientAddress: self.clientAddress,
      expected: this.formation.saidNames,
      promise: this.formation.promise,
      genesis: this.formation.genesis,
      active: this.isActive,
      certificate: this.gate?.ownFingerprint ?? null,
      successor: false,
      inquiry: false,
      joinProof: null,
      featureLevel: this.options.featureLevel,
      version: this.options.version,
      tlsAddress: this.options.tlsAddress,
      sentinelPorts: this.options.sentinelPorts,
      clusterPorts: this.options.clusterPorts,
      hasInitialUsers: this.options.hasInitialUsers,
      location: this.options.location?.(),
      probes: this.#probes,
      members: this.#hintedMembers(),
      gossip: this.#ownIntroduction,
      history: this.#history?.report(),
    };
  }

  /** The earliest expiry of each peer's certificates on its open links, in Unix ms. */
  certificateExpiries(): readonly { readonly peer: string; readonly validUntilMs: number }[] {
    return this.peers.all().flatMap((peer) => {
      const ends = linksOf(peer)
        .filter((link) => link.isOpen)
        .map((link) => link.certificates.peerValidUntilMs);
      return ends.length === 0 ? [] : [{ peer: peer.name, validUntilMs: Math.min(...ends) }];
    });
  }

  /** The node's latest hello on an open link, or null. */
  #helloOf(id: NodeId): Hello | null {
    const isIts = (link: PeerLink): boolean => link.isOpen && link.hello?.nodeId === id;
    // This runs for every message batch, so all links are scanned only for a node without a peer link, such as a joining one.
    const peer = this.peers.withId(id);
    const own = peer === undefined ? undefined : linksOf(peer).find(isIts);
    return (own ?? this.allLinks().find(isIts))?.hello ?? null;
  }

  /** The member's probe endpoint, or null if it has none or has no open link. */
  probeContactOf(id: NodeId): ProbeContact | null {
    const peer = this.peers.withId(id);
    const links = peer === undefined ? [] : linksOf(peer);
    const said = links.find((link) => {
      return link.isOpen && !link.isAsking && link.hello?.nodeId === id;
    });
    return said?.hello?.probes ?? null;
  }

  /** The bytes received on the link that this node ID sends on, or null without such a link. */
  heardBytes(id: NodeId): number | null {
    const link = this.peers.withId(id)?.accepted ?? null;
    return link?.hello?.nodeId === id ? link.receivedBytes : null;
  }

  /** The address that the peer announced, or null without an open link. */
  #heardAddressOf(name: string): string | null {
    const peer = this.peers.named(name);
    if (peer === undefined || !linksOf(peer).some((link) => link.isOpen && !link.isAsking)) {
      return null;
    }
    return peer.dialer.addresses.said;
  }

  /** The named peers that have an open link, with their announced addresses. */
  #metOf(names: readonly string[]): readonly HintedMember[] {
    return names.flatMap((name) => {
      const peer = this.peers.named(name);
      const links = peer === undefined ? [] : linksOf(peer);
      const hello = links.find((link) => link.isOpen && !link.isAsking)?.hello ?? null;
      return hello === null ? [] : [{ id: hello.nodeId, name, peerAddress: hello.peerAddress }];
    });
  }

  joinRequested(request: JoinRequest): void {
    for (const listener of this.#joinListeners) listener(request);
  }

  heard(hello: Hello): void {
    const { nodeId: id, name, gossip, location = NOWHERE, clusterPorts } = hello;
    this.#compareHistory(hello);
    this.#clusterPorts.set(name, clusterPorts);
    this.#locations.set(name, location);
    if (hello.hasInitialUsers === true) this.#withoutUsers.delete(name);
    else this.#withoutUsers.add(name);
    this.#introductions.observe({ id, name }, gossip);
  }

  formed(genesis: Genesis): void {
    this.table.begin(genesis);
    this.#introductions.follow(this.table.members);
    this.membersChanged();
  }

  forgetLinks(): void {
    this.endAll(
      new Error("restarting cluster bootstrap because a member's data directory changed"),
    );
  }
}
