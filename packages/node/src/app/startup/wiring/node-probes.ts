/** Starts the failure detector on the interface of the peer port, with the port number of `gossip-port`. */
import { randomBytes } from "node:crypto";
import { idleHeartbeatInterval } from "@ferrite/raft";
import type { Logger } from "pino";
import { parseHostPort } from "../../../config/host-port.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { BusyThread } from "../../../cluster/failure-detector/busy-notifier.ts";
import {
  ELECTION_TIMEOUT_PART,
  LINK_QUIET_HEARTBEATS,
} from "../../../cluster/failure-detector/limits.ts";
import { ProbeService } from "../../../cluster/failure-detector/probe-service.ts";
import type { ClusterLinks } from "../boot/join-cluster.ts";
import type { RunningReplica } from "../boot/open-replica.ts";
import { addressOf } from "./node-gossip.ts";

/** Returns null if gossip is off or the peer port is not open. */
export async function startProbes(parts: {
  readonly config: NodeConfig;
  readonly links: ClusterLinks;
  readonly running: RunningReplica;
  readonly thread: BusyThread;
  readonly logger: Logger;
}): Promise<ProbeService | null> {
  const { config, links, running, logger } = parts;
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
      thread: parts.thread,
      logger,
      randomBytes,
      lookup: addressOf,
    },
  );
  replica.busy.observer = probes;
  running.onTick(() => probes.look());
  return probes;
}
