/** Creates the gossip service on the interface of the peer port. */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import type { Logger } from "pino";
import { certificateDaysLeft } from "../../../engine/commands/certificate-days.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import type { MemberFacts } from "../../../cluster/replica/members/gossip-view.ts";
import { isMissing } from "../../../cluster/replica/members/liveness-view.ts";
import { isLoopback } from "../../../config/derive-ports.ts";
import { formatHostPort, parseHostPort } from "../../../config/host-port.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Settings } from "../../../config/settings.ts";
import { GossipService } from "../../../cluster/gossip/gossip-service.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { tlsAddressOf, type ClusterLinks } from "../boot/join-cluster.ts";
import type { LiveReplicaView } from "./live-replica-view.ts";
import type { NodeCertificates } from "./node-certificates.ts";

/** The conventional gossip port, tried first if `gossip-port` is not set. */
const USUAL_PORT = 7946;

export interface GossipingNode {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly certificates: NodeCertificates;
  readonly links: ClusterLinks;
  readonly view: LiveReplicaView;
  /** Increases at every start. */
  readonly incarnation: number;
  readonly logger: Logger;
}

/** Values that are available only after the servers have started. */
export interface GossipedServer {
  server(): RespServer;
  /** The bound port. */
  httpPort(): number | null;
}

/** Returns null if gossip is off or the peer port is not open. */
export async function createGossip(
  node: GossipingNode,
  later: GossipedServer,
): Promise<GossipService | null> {
  const { config, links, view, logger } = node;
  const { gossipPort } = config;
  if (gossipPort === null || links.address === null) return null;
  return new GossipService(
    {
      self: { id: view.nodeId, incarnation: node.incarnation },
      listen: {
        address: await addressOf(links.listenHost),
        ports: gossipPort === "derived" ? [USUAL_PORT, 0] : [gossipPort],
      },
      announce: config.gossipAnnounce,
      announceHost: parseHostPort(links.address)?.host ?? links.listenHost,
    },
    {
      introductions: links.network,
      members: () => view.membership.all(),
      facts: () => factsOf(node, later),
      role: () => view.role(),
      unreachable: () => {
        const silent = view.members().filter(({ id, isSelf, connected }) => {
          return !isSelf && (!connected || isMissing(view.liveness.of(id).health));
        });
        return silent.map(({ id }) => id);
      },
      logger,
    },
  );
}

function factsOf(
  { settings, certificates, links, view }: GossipingNode,
  later: GossipedServer,
): MemberFacts {
  const server = later.server();
  const httpPort = later.httpPort();
  const config = settings.current();
  const nowMs = Date.now();
  const days = certificates
    .health()
    .map(({ validUntilMs }) => certificateDaysLeft(validUntilMs, nowMs));
  // A port on the loopback interface cannot be reached at the announced host.
  const { httpBind, clientAnnounce } = config;
  const host = isLoopback(httpBind) ? httpBind : parseHostPort(clientAnnounce)?.host;
  return {
    name: view.nodeName,
    version: FERRITE_VERSION,
    featureLevel: FEATURE_LEVEL_MAX,
    role: view.role(),
    appliedIndex: view.appliedIndex(),
    load: {
      clients: server.clientCount,
      operationsPerSecond: server.statistics.instantaneousOperationsPerSecond,
      usedBytes: server.process.usedBytes(),
    },
    certificateDaysLeft: days.length === 0 ? null : Math.min(...days),
    addresses: {
      client: links.self.clientAddress,
      clientTls: tlsAddressOf(config),
      peer: links.self.peerAddress,
      http:
        httpPort === null || host === undefined ? null : formatHostPort({ host, port: httpPort }),
    },
  };
}

export async function addressOf(host: string): Promise<string> {
  return isIP(host) === 0 ? (await lookup(host)).address : host;
}
