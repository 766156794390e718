/**
 * Opens the peer links and determines the node's cluster. The cluster is read from disk, formed with the configured
 * peers, or joined. A joining node keeps asking until the members admit it, and counts for no quorum until a
 * configuration includes it.
 */
import {
  foundersOf,
  hasSeeds,
  discoveryAddresses,
  hasPeersOrSeeds,
} from "../../../config/founders.ts";
import { parseHostPort, formatHostPort, type HostPort } from "../../../config/host-port.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { SeedFinder } from "../../../cluster/discovery/seed-finder.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";
import type { PeerRefusal } from "../../../cluster/transport/connection-refusal.ts";
import { DEFAULT_PEER_LIMITS } from "../../../cluster/transport/limits.ts";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import { peerListenAddress } from "../../../cluster/transport/listen-address.ts";
import { PeerNetwork } from "../../../cluster/transport/network.ts";
import type { PeerPolicy } from "../../../cluster/transport/options.ts";
import type { TransportEvents } from "../../../cluster/replica/transport.ts";
import type { ShardLinks } from "../../../cluster/shards/shard-links.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import {
  loadGenesis,
  persistGenesis,
  checkGenesisFits,
  type GenesisOwner,
} from "../identity/genesis-file.ts";
import { foundingRefusal, noteFounded } from "../identity/founded-file.ts";
import type { HistoryFile } from "../identity/history-file.ts";
import { refuseSuperseded } from "../identity/promotion-files.ts";
import { aclFilePath } from "../../../security/authorization/acl-file.ts";
import { attachShardLinks } from "../../../cluster/shards/links/tls-shard-links.ts";
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeCertificates } from "./node-certificates.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { NodeShutdown, Parts } from "../shutdown/node-shutdown.ts";
import type { StartProgress } from "./start-progress.ts";
import type { Draining } from "../shutdown/draining.ts";
import type { Settings } from "../../../config/settings.ts";

/**
 * The first stage of a start. `JoinedNode`, `RunningNode` and `ServingNode` each add the components of one more stage.
 * What a node has before it knows its cluster.
 */
export interface LocalNode {
  /** The configuration at the start. `settings` has the current one. */
  readonly config: NodeConfig;
  readonly settings: Settings;
  /** The open file limit, or null if it is unknown. */
  readonly openFiles: number | null;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  /** Aborts the wait for other nodes or for an operator. */
  readonly signal: AbortSignal | undefined;
  readonly progress: StartProgress;
  /** Every component that must be closed is added here. */
  readonly parts: Parts;
  readonly certificates: NodeCertificates;
  readonly identity: GenesisOwner;
  /** Increases at every start. */
  readonly incarnation: number;
  readonly history: HistoryFile;
  readonly table: CommandTable;
  readonly draining: Draining;
  readonly ending: NodeShutdown;
}

export interface ClusterLinks {
  readonly genesis: Genesis;
  /** "known" means that the cluster was read from disk. */
  readonly origin: "known" | "founded" | "joined";
  /** This node with its current addresses. */
  readonly self: Member;
  /** host:port of the peer listener, or null. */
  readonly address: string | null;
  /** The interface of the peer listener. */
  readonly listenHost: string;
  readonly network: PeerNetwork;
  /** Requests to and from nodes of other shards. */
  readonly shards: ShardLinks;
  /** Starts delivering payloads. */
  activate(events: TransportEvents, logicalNowMs: () => number): void;
  stop(): Promise<void>;
}

export interface JoinHooks {
  /** Called while the node waits to form or join a cluster. `problem` returns the current reason. */
  waiting(problem: () => string): Promise<{ close(): Promise<void> }>;
  /** Reports a rejected peer for the audit log, which is not open yet while the cluster forms. */
  onRefused(refusal: PeerRefusal): void;
}

/** Opens the peer port and waits until this node belongs to a cluster. That can take as long as the peers take to start. */
export async function joinCluster(node: LocalNode, hooks: JoinHooks): Promise<ClusterLinks> {
  const { config, settings, fileSystem, logger, signal } = node;
  // Null in a single-node cluster that cannot be joined.
  const credentials = node.certificates.peers;
  const identity = { id: node.identity.id, name: node.identity.name };
  const known = loadGenesis(fileSystem, config.dataDir, node.identity);
  if (known !== null) {
    refuseSuperseded(fileSystem, config.dataDir, known.clusterId);
    const hasPeerCertificates = credentials !== null;
    checkGenesisFits({ config, hasPeerCertificates, nodeId: identity.id, genesis: known });
  }
  const refusal = known === null ? foundingRefusal(fileSystem, config) : null;
  // The replica is created later. No payload arrives before `activate`.
  let events: TransportEvents | null = null;
  let logicalNowMs = (): number => Date.now();
  const listen = await listenAddress(node);
  const seeds = hasSeeds(config) ? new SeedFinder(config, logger) : null;
  const network = new PeerNetwork(
    {
      identity,
      clusterToken: config.clusterToken,
      listen,
      announce: (config.peerPort ?? 0) === 0 ? null : config.peerAnnounce,
      clientAnnounce: config.clientAnnounce,
      tlsAddress: tlsAddressOf(config),
      sentinelPorts: { plain: config.sentinelPort, tls: config.sentinelTlsPort },
      clusterPorts: { plain: config.clusterClientPort, tls: config.clusterClientTlsPort },
      hasInitialUsers:
        config.requirepass !== "" ||
        (config.firstUsers ?? []).length > 0 ||
        fileSystem.exists(aclFilePath(config)),
      location: () => ({
        region: settings.current().region,
        zone: settings.current().availabilityZone,
      }),
      featureLevel: FEATURE_LEVEL_MAX,
      version: FERRITE_VERSION,
      peers: config.peers,
      discovery: {
        founders: refusal === null ? foundersOf(config) : null,
        ...(refusal === null ? {} : { foundingRefusal: refusal }),
        seeds,
        joinToken: () => settings.current().joinToken,
      },
      genesis: known,
      credentials,
      policy: () => peerPolicy(settings.current()),
      limits: { ...DEFAULT_PEER_LIMITS, frameBytesMax: config.peerFrameBytesMax },
      logicalNowMs: () => logicalNowMs(),
      persistGenesis: (genesis) => {
        persistGenesis(fileSystem, config.dataDir, genesis, identity);
        return Promise.resolve();
      },
    },
    {
      onPayload: (from, payload, senderTimeMs) => events?.onPayload(from, payload, senderTimeMs),
      onConnected: (peer) => events?.onConnected(peer),
      onDisconnected: (peer, reason) => events?.onDisconnected(peer, reason),
    },
    { logger, onRefused: (refused) => hooks.onRefused(refused) },
  );
  const shards = attachShardLinks(network);
  const stop = async (): Promise<void> => {
    await network.stop();
    seeds?.close();
  };
  const giveUp = (): void => void stop();
  signal?.addEventListener("abort", giveUp, { once: true });
  try {
    signal?.throwIfAborted();
    await network.start();
    const mayWait =
      known === null && (hasPeersOrSeeds(config) || refusal !== null || credentials !== null);
    const genesis = await (mayWait ? formWithProbes(network, hooks) : network.form());
    noteFounded(fileSystem, config, logger);
    const isFounder = genesis.members.some((member) => member.id === identity.id);
    return {
      genesis,
      origin: known !== null ? "known" : isFounder ? "founded" : "joined",
      self: { ...identity, peerAddress: network.address, clientAddress: config.clientAnnounce },
      network,
      shards,
      listenHost: listen.host,
      address: credentials === null ? null : network.address,
      activate: (receiver, clock) => {
        events = receiver;
        logicalNowMs = clock;
        network.activate();
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  } finally {
    signal?.removeEventListener("abort", giveUp);
  }
}

/** Waits for the cluster, and serves health probes with the reason in the meantime. */
async function formWithProbes(network: PeerNetwork, hooks: JoinHooks): Promise<Genesis> {
  const probeServer = await hooks.waiting(() => network.formationProblem ?? "the node is starting");
  return await network.form().finally(() => probeServer.close());
}

/** The address of the peer port. Without certificates the port is never opened. */
async function listenAddress({ config, certificates, logger }: LocalNode): Promise<HostPort> {
  const port = config.peerPort ?? 0;
  if (certificates.peers === null) return { host: config.peerBind ?? "127.0.0.1", port };
  const others = discoveryAddresses(config);
  const { host, warning } = await peerListenAddress(config.peerBind, config.peerAnnounce, others);
  if (warning !== null) logger.warn({ listening: host }, warning);
  return { host, port };
}

/**
 * The address to which TLS clients are redirected: normally the host of `client-announce` with `tls-port`. If the port
 * of `client-announce` differs from `port`, it may be a NAT mapping of the TLS port, and the address is used unchanged.
 * That does not apply with `sentinel-tls-port`, which requires an unmapped `tls-port`.
 */
export function tlsAddressOf(config: NodeConfig): string | null {
  const { host, port } = parseHostPort(config.clientAnnounce) ?? {};
  const hasCertificate = config.tlsCertFile !== null;
  if (host === undefined || !hasCertificate || config.tlsPort === null || config.tlsPort === 0) {
    return null;
  }
  const isMapped = port !== config.port && config.sentinelTlsPort === null;
  return isMapped ? config.clientAnnounce : formatHostPort({ host, port: config.tlsPort });
}

/** The settings that apply to the certificates of other nodes. */
function peerPolicy(config: NodeConfig): PeerPolicy {
  return { allowedSan: config.peerAllowedSan, closeExpired: config.tlsCloseExpired };
}
