/** Starts the failure detector and the gossip service, on the interface of the peer port and with the port number of `gossip-port`. */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { certificateDaysLeft } from "../../../engine/commands/certificate-days.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import type { MemberFacts } from "../../../cluster/replica/members/gossip-view.ts";
import { isMissing } from "../../../cluster/replica/members/liveness-view.ts";
import { isLoopback } from "../../../config/derive-ports.ts";
import { formatHostPort, parseHostPort } from "../../../config/host-port.ts";
import { GossipService } from "../../../cluster/gossip/gossip-service.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { tlsAddressOf } from "../boot/join-cluster.ts";
import { randomBytes } from "node:crypto";
import { idleHeartbeatInterval } from "@ferrite/raft";
import {
  ELECTION_TIMEOUT_PART,
  LINK_QUIET_HEARTBEATS,
} from "../../../cluster/failure-detector/limits.ts";
import { ProbeService } from "../../../cluster/failure-detector/probe-service.ts";
import type { RunningReplica, JoinedNode } from "../boot/open-replica.ts";
import type { RunningNode } from "./running-node.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";

/** Returns null if gossip is off or the peer port is not open. */
export async function startProbes(
  node: JoinedNode,
  running: RunningReplica,
): Promise<ProbeService | null> {
  const { config, links, logger } = node;
  const { gossipPort, electionTimeoutMs, heartbeatIntervalMs } = config;
  const { replica } = running;
  if (gossipPort === null || links.address === null) {
    // There is no failure detector to notify. Without an observer, though, the replica would not measure its slow
    // commands, whose time it excludes from its own timeouts.
    replica.busy.observer = { turnBegins: () => undefined, turnEnds: () => undefined };
    return null;
  }
  const { core, members, service } = replica;
  const probes = new ProbeService(
    {
      self: replica.nodeId,
      host: await addressOf(links.listenHost),
      port: gossipPort === "derived" ? "usual" : gossipPort,
      announce: config.gossipAnnounce,
      announceHost: parseHostPort(links.address)?.host ?? links.listenHost,
      linkQuietMs:
        LINK_QUIET_HEARTBEATS * idleHeartbeatInterval(heartbeatIntervalMs, electionTimeoutMs),
      leaderSilenceMsMin: electionTimeoutMs * ELECTION_TIMEOUT_PART,
    },
    {
      links: links.network,
      replica: {
        members: () => members.table.all().map(({ record }) => record),
        term: () => core.term(),
        leader: () => core.leader(),
        leaderSilenceMs: () => service.leaderSilenceMs(),
        leaderQuietMs: () => replica.ticks.leaderQuietMs(),
        // Deferred, because the suspicion arises just before the replica's tick, which must run first.
        suspectLeader: (leader) => void setImmediate(() => running.suspectLeader(leader)),
        peerBusy: (peer, leader, busyMs) => replica.peerBusy(peer, leader, busyMs),
      },
      thread: node.safeMode.recorder,
      logger,
      randomBytes,
      lookup: addressOf,
    },
  );
  replica.busy.observer = probes;
  node.parts.add("pings", () => probes.stop());
  running.onTick(() => probes.look());
  return probes;
}

/** The conventional gossip port, tried first if `gossip-port` is not set. */
const USUAL_PORT = 7946;

/** Returns null like `startProbes`. `httpPort` returns the bound port, which is known only later. */
export async function createGossip(
  node: RunningNode,
  server: RespServer,
  httpPort: () => number | null,
): Promise<GossipService | null> {
  const { config, links, view, logger } = node;
  const { gossipPort } = config;
  if (gossipPort === null || links.address === null) return null;
  const isSilent = ({ id, isSelf, connected }: MemberView): boolean =>
    !isSelf && (!connected || isMissing(view.liveness.of(id).health));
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
      facts: () => factsOf(node, server, httpPort()),
      role: () => view.role(),
      unreachable: () =>
        view
          .members()
          .filter(isSilent)
          .map(({ id }) => id),
      logger,
    },
  );
}

function factsOf(
  { settings, certificates, links, view }: RunningNode,
  server: RespServer,
  httpPort: number | null,
): MemberFacts {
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

async function addressOf(host: string): Promise<string> {
  return isIP(host) === 0 ? (await lookup(host)).address : host;
}
