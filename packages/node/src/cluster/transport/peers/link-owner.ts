/** The state that all parts of the peer network share. `PeerLinks` and `PeerNetwork` extend it. */
import type { TLSSocket } from "node:tls";
import type { NodeId } from "@ferrite/raft";
import { checkPeerNetworkOptions, type PeerNetworkOptions } from "../options.ts";
import type { NodeIdentity } from "../../../engine/membership/member.ts";
import { DialTargets } from "../dialing/dial-targets.ts";
import type { LinkServices } from "../link/link.ts";
import { systemPeerClock, type PeerPorts } from "../ports.ts";
import type { TransportEvents } from "../../replica/transport.ts";
import { type LinkCertificates, PeerGate } from "../handshake/peer-gate.ts";
import type { Formation } from "../bootstrap/formation.ts";
import type { Hello } from "../codec/hello.ts";
import type { JoinRequest, ProbeKey } from "../../../engine/membership/membership-ports.ts";
import type { RefusalHandler } from "./refusal-handler.ts";
import { PeerCounters } from "../counters.ts";
import { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { clusterTokenHash } from "../bootstrap/genesis.ts";

/** The links to other shards use the same port and certificates as those to members. */
export interface ShardLinkOwner {
  accept(socket: TLSSocket, certificates: LinkCertificates, onAuthenticated: () => void): void;
  review(): void;
  stop(): void;
}

export interface LinkContext {
  readonly selfName: string;
  readonly clusterToken: string;
  /** The current join-token; empty if there is none. */
  joinToken(): string;
  readonly gate: PeerGate;
  readonly services: LinkServices;
  readonly refusals: RefusalHandler;
}

export abstract class LinkOwner {
  readonly counters = new PeerCounters();
  readonly pool = new EntryPool();
  readonly options: PeerNetworkOptions;
  readonly self: NodeIdentity;
  readonly tokenHash: string;
  readonly table: DialTargets;
  readonly services: LinkServices;
  readonly ports: PeerPorts;
  /** Null without certificates, in which case there are no links. */
  readonly gate: PeerGate | null;
  abstract readonly formation: Formation;
  /** Takes over the connections that other shards open on the peer port. */
  shardLinks: ShardLinkOwner | null = null;
  protected readonly events: TransportEvents;
  protected isActive = false;
  protected isStopped = false;

  /** @throws PeerError badOption */
  constructor(
    options: PeerNetworkOptions,
    events: TransportEvents,
    ports: Pick<PeerPorts, "logger"> & Partial<PeerPorts>,
  ) {
    checkPeerNetworkOptions(options);
    const { credentials, identity, limits, discovery, genesis } = options;
    this.options = options;
    this.self = identity;
    this.events = events;
    this.ports = {
      onRefused: () => undefined,
      clock: systemPeerClock,
      random: Math.random,
      ...ports,
    };
    const { clock } = this.ports;
    this.services = {
      limits,
      clock,
      counters: this.counters,
      pool: this.pool,
      random: () => this.ports.random(),
      logicalNowMs: () => options.logicalNowMs(),
    };
    this.tokenHash = clusterTokenHash(options.clusterToken);
    this.table = new DialTargets(identity, options.peers, discovery?.founders ?? []);
    if (genesis !== null) this.table.begin(genesis);
    const gateOptions = { selfName: identity.name, policy: () => options.policy() };
    this.gate = credentials && new PeerGate(credentials, gateOptions, clock);
  }

  /** Whether this node has no cluster, or one that does not list it yet. */
  isOutside(): boolean {
    return this.formation.genesis === null || this.table.withId(this.self.id) === undefined;
  }

  abstract currentHello(): Hello;
  abstract joinRequested(request: JoinRequest): void;
  /** Reports the hello of an admitted peer. */
  abstract heard(hello: Hello): void;
  /** Reports a key, received from a member, that authenticates the UDP datagrams of the failure detector. */
  protected probeKeyListener: (from: NodeId, key: ProbeKey) => void = () => undefined;
  /** A member of this node's cluster reports that this node was removed. */
  protected abstract removed(text: string): void;
}
