/** What the links need of the network they belong to. */
import type { TLSSocket } from "node:tls";
import type { NodeId } from "@ferrite/raft";
import type { PeerNetworkOptions } from "../options.ts";
import type { NodeIdentity } from "../../../engine/membership/member.ts";
import type { DialTargets } from "../dialing/dial-targets.ts";
import type { LinkServices } from "../link/link.ts";
import type { PeerPorts } from "../ports.ts";
import type { TransportEvents } from "../../replica/transport.ts";
import type { LinkCertificates, PeerGate } from "../handshake/peer-gate.ts";
import type { Formation } from "../bootstrap/formation.ts";
import type { Hello } from "../codec/hello.ts";
import type { JoinRequest, ProbeKey } from "../../../engine/membership/membership-ports.ts";
import type { RefusalHandler } from "./refusal-handler.ts";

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

export interface LinkOwner {
  readonly options: PeerNetworkOptions;
  readonly self: NodeIdentity;
  readonly tokenHash: string;
  readonly table: DialTargets;
  readonly services: LinkServices;
  readonly ports: PeerPorts;
  readonly events: TransportEvents;
  /** Null without certificates, in which case there are no links. */
  readonly gate: PeerGate | null;
  /** Null without certificates. */
  shardLinks(): ShardLinkOwner | null;
  formation(): Formation;
  currentHello(): Hello;
  /** Whether this node has no cluster, or one that does not list it yet. */
  isOutside(): boolean;
  isActive(): boolean;
  isStopped(): boolean;
  joinRequested(request: JoinRequest): void;
  /** Reports the hello of an admitted peer. */
  heard(hello: Hello): void;
  /** Reports a key, received from a member, that authenticates the UDP datagrams of the failure detector. */
  probeKey(from: NodeId, key: ProbeKey): void;
  /** A member of this node's cluster reports that this node was removed. */
  removed(text: string): void;
}
