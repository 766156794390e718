/** The options of the peer network. */
import type { Location } from "../../engine/membership/regions.ts";
import { parseHostPort, type HostPort } from "../../config/host-port.ts";
import type { LiveCredentials } from "../../platform/tls/live-credentials.ts";
import { isNodeId, type Genesis, type NodeIdentity } from "../../engine/membership/member.ts";
import { MEMBERS_MAX, type ClientPorts } from "./codec/hello.ts";
import { badOption } from "./errors.ts";
import { checkPeerLimits, type PeerLimits } from "./limits.ts";

/** The certificate settings that can change at run time. */
export interface PeerPolicy {
  /** peer-allowed-san. If it is empty, a certificate must cover its node's name. */
  readonly allowedSan: readonly string[];
  /** tls-close-expired */
  readonly closeExpired: boolean;
}

/** The settings for discovering and admitting nodes beyond those in `peers`. */
export interface PeerDiscovery {
  /**
   * The sorted names of the nodes that bootstrap the cluster together, which must be the same on all of them. Null if
   * this node only joins.
   */
  readonly founders: readonly string[] | null;
  /** Why the configured founders do not apply. It is reported while the node waits. */
  readonly foundingRefusal?: string;
  readonly seeds: SeedSource | null;
  /** The current join-token, or an empty string if there is none. */
  joinToken(): string;
}

export interface PeerNetworkOptions {
  readonly identity: NodeIdentity;
  /** cluster-token. An empty string is a valid token. */
  readonly clusterToken: string;
  /** Where to listen; port 0 picks a free one. */
  readonly listen: HostPort;
  /** The host:port that other nodes dial. Null announces the address that was bound. */
  readonly announce: string | null;
  /** The host:port that is announced to clients. */
  readonly clientAnnounce: string;
  /** The host:port that is announced to TLS clients, or null. */
  readonly tlsAddress: string | null;
  readonly sentinelPorts?: ClientPorts;
  readonly clusterPorts?: ClientPorts;
  readonly hasInitialUsers?: boolean;
  /** The current location. Call `PeerNetwork.announce` when it changes. */
  location?(): Location;
  /** The highest feature level that this release supports. */
  readonly featureLevel: number;
  readonly version: string;
  /** The configured peers. Empty for a single-node cluster, which other nodes may still join. */
  readonly peers: readonly { readonly name: string; readonly address: string }[];
  /** If null, this node forms the cluster with `peers` and searches for no others. */
  readonly discovery: PeerDiscovery | null;
  /** The cluster this data directory belongs to; null on a new one. */
  readonly genesis: Genesis | null;
  /** May be null only without peers, and then no port is opened. The caller closes the credentials. */
  readonly credentials: LiveCredentials | null;
  /** From DEFAULT_PEER_LIMITS, with changes. */
  readonly limits: PeerLimits;
  /** The current policy. Call `PeerNetwork.reviewLinks` when it changes. */
  policy(): PeerPolicy;
  /** This node's logical clock in ms, written on every frame. */
  logicalNowMs(): number;
  /** Stores the cluster's ID and initial members. Must resolve only once they are durable. */
  persistGenesis(genesis: Genesis): Promise<void>;
}

/** @throws PeerError badOption */
export function checkPeerNetworkOptions(options: PeerNetworkOptions): void {
  checkPeerLimits(options.limits);
  const { identity, peers, genesis } = options;
  if (!isNodeId(identity.id)) {
    throw badOption(`The node id "${identity.id}" is not a UUID in lower case.`);
  }
  const names = new Set([identity.name]);
  for (const { name, address } of peers) {
    if (names.has(name)) {
      throw badOption(`The name "${name}" is used twice: node-name and peers must differ.`);
    }
    names.add(name);
    const parsed = parseHostPort(address);
    if (parsed === null || parsed.port === 0) {
      throw badOption(`The address "${address}" of peer "${name}" is not host:port.`);
    }
  }
  if (names.size > MEMBERS_MAX) {
    throw badOption(`${names.size} members are more than ${MEMBERS_MAX}.`);
  }
  const listed = genesis?.members.find((member) => member.id === identity.id);
  if (genesis !== null && listed !== undefined && listed.name !== identity.name) {
    throw badOption(
      `The data directory belongs to cluster ${genesis.clusterId}, which lists the id ${identity.id} as "${listed.name}", ` +
        `not as "${identity.name}": was node-name changed?`,
    );
  }
}

/** Whether this node needs peer links to operate. A single-node cluster does not. */
export function needsOthers(options: PeerNetworkOptions): boolean {
  const { genesis, peers, identity, discovery } = options;
  if (genesis === null) return peers.length > 0 || (discovery?.seeds ?? null) !== null;
  return genesis.members.some((member) => member.id !== identity.id);
}

/** A source of addresses where members may be found. It does not say which node is at each. */
export interface SeedSource {
  /** Resolves the seeds again, as host:port. It never rejects: a source that fails returns no addresses and reports the failure itself. */
  look(): Promise<readonly string[]>;
  /** A description of why addresses are missing, or null. */
  readonly problem: string | null;
  /** Calls the listener when the seeds may have changed. The returned function unsubscribes it. */
  onChange(listener: () => void): () => void;
}
