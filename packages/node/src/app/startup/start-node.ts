/**
 * The composition root: assembles a node in order and shuts it down in reverse. The CLI and embedding programs both
 * start nodes here.
 */
import { reserveSpareSpace, lockDataDirectory, NodeFileSystem } from "@ferrite/storage";
import { pino, type Logger } from "pino";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { Settings } from "../../config/settings.ts";
import { RepairError } from "../../cluster/disk-repair/errors.ts";
import { renewalPaths } from "../../cluster/disk-repair/paths.ts";
import { beginRenewal, finishRenewal } from "../../cluster/disk-repair/renewal.ts";
import { checkSyslogFiles } from "../../security/audit/create-audit-trail.ts";
import { nodeStopped } from "../../security/audit/events.ts";
import { systemCertificatePorts } from "../../platform/tls/ports.ts";
import { checkLiveness, LOG_WORKER_REPLY_MS_MAX } from "../../server/http/liveness.ts";
import { collectWhenIdle } from "../../platform/os/idle-gc.ts";
import { openFilesMax } from "../../platform/os/open-files.ts";
import { makeGlobalsPlain } from "../../platform/os/plain-globals.ts";
import { NodeShutdown, Parts } from "./shutdown/node-shutdown.ts";
import { withinOpenFiles } from "./boot/client-limits.ts";
import { Draining } from "./shutdown/draining.ts";
import { wasRestored, checkRecoveredFits } from "./identity/genesis-file.ts";
import { HistoryFile } from "./identity/history-file.ts";
import { refuseHalfRecovered, loadIdentity, renewIdentity } from "./identity/identity.ts";
import { checkListening } from "./listen-check.ts";
import { liveReplicaView } from "./wiring/live-replica-view.ts";
import { BufferedPeerRejections, openAudit, startAudit } from "./wiring/node-audit.ts";
import { joinCluster, type LocalNode } from "./boot/join-cluster.ts";
import { NodeCertificates } from "./boot/node-certificates.ts";
import { loadHttpModules, withStartupProbes, waitingServer } from "./wiring/node-http.ts";
import { runMembership } from "./wiring/node-membership.ts";
import { startProbes } from "./wiring/node-gossip.ts";
import { runStandby } from "./wiring/node-standby.ts";
import { prepareNodeAtRest } from "./wiring/node-at-rest.ts";
import { openReplica, type JoinedNode } from "./boot/open-replica.ts";
import { namesForClients, serveNode, type NodeAddresses } from "./serve-node.ts";
import { followReplay, StartProgress } from "./boot/start-progress.ts";
import { announceServing } from "./log-notices.ts";
import { NodeSafeMode } from "./safe-mode/node-safe-mode.ts";
import { setTimeout as sleep } from "node:timers/promises";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";
import type { Replica } from "../../cluster/replica/replica.ts";
import type { RunningNode } from "./wiring/running-node.ts";

export interface StartNodeOptions {
  readonly config: NodeConfig;
  /** By default, nothing is logged. */
  readonly logger?: Logger;
  /** Aborts the wait for the other nodes of a new cluster; `startNode` then rejects. */
  readonly signal?: AbortSignal;
  /**
   * Receives the current startup step, such as "restoring the snapshot: 41 %", at most once a second within a step.
   * Receives null when the local steps are finished.
   */
  readonly onProgress?: (problem: string | null) => void;
  /** Set if nothing else runs in this process. The node then collects garbage when it is idle. Default: false. */
  readonly ownsProcess?: boolean;
}

export interface NodeHandle {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly addresses: NodeAddresses;
  readonly replica: ReplicaView;
  /** The slot map and this shard's own slots, as far as this node has applied them. Null unless it is in a sharded cluster. */
  shardRecord(): ShardRecord | null;
  /** Null if clients are served; otherwise the error that PING returns. */
  notReady(): string | null;
  /** The result of `/livez`: why the process should be restarted, or null. Takes up to 10 s if the node hangs. */
  livenessProblem(): Promise<string | null>;
  /**
   * Reloads the certificates and the key-encryption key, as SIGHUP does. Invalid files are logged, and the old ones
   * stay in use.
   */
  reloadCertificates(): Promise<void>;
  /**
   * Reports not ready, keeps serving for `shutdownDelayMs`, transfers leadership, finishes pending requests and writes,
   * and closes. Safe to call twice.
   */
  stop(): Promise<void>;
  /**
   * Resolves when the node has stopped: with the error that stopped it or kept a component from closing, or else with
   * null.
   */
  readonly stopped: Promise<Error | null>;
}

/** The interval for checking whether a single node has applied its log. */
const CATCH_UP_POLL_MS = 2;

/** The time allowed for the last log writes, in case the disk is stalled. */
const LOG_CLOSE_TIMEOUT_MS = 10_000;

/**
 * Starts a node. Resolves when it accepts connections, which with peers is after the cluster has formed. A single node
 * then has every write that it ever acknowledged. A node with peers may still be waiting for them, and replies LOADING
 * to reads until then. @throws StartError, StorageError, PeerError, ServerError with a message that names the file or
 * address and the fix
 */
export async function startNode(options: StartNodeOptions, lostKeyList = ""): Promise<NodeHandle> {
  const { config, signal, ownsProcess = false } = options;
  if (ownsProcess) makeGlobalsPlain();
  const logger = options.logger ?? silentLogger();
  const { onProgress = () => undefined } = options;
  const progress = new StartProgress({ logger, monotonicMs: () => performance.now(), onProgress });
  const startOnce = async (): Promise<NodeHandle> => {
    const parts = new Parts();
    try {
      return await assemble({ config, logger, signal, progress, parts }, ownsProcess, lostKeyList);
    } catch (error) {
      await parts.close(logger);
      throw error;
    }
  };
  try {
    return await startOnce();
  } catch (error) {
    if (!(error instanceof RepairError) || error.code !== "PAST_UNKNOWN") throw error;
    logger.error(
      { err: error },
      "the Raft log and vote record are corrupt; quarantining the files and rejoining the " +
        "cluster with a new node ID",
    );
    beginRenewal(new NodeFileSystem(), config.dataDir, error.message);
    return await startOnce();
  }
}

/** Uses its own destination, because pino's default registers a process exit listener even when it is disabled. */
export function silentLogger(): Logger {
  return pino({ enabled: false }, { write: () => undefined });
}

/** `lostKeyList` names the keys that a promotion has just lost. See PromotionPorts. */
async function assemble(
  starting: Pick<LocalNode, "config" | "logger" | "signal" | "progress" | "parts">,
  ownsProcess: boolean,
  lostKeyList: string,
): Promise<NodeHandle> {
  const { logger, progress, parts } = starting;
  const openFiles = openFilesMax();
  const config = withinOpenFiles(starting.config, openFiles, logger);
  const fileSystem = new NodeFileSystem();
  const lock = lockDataDirectory(config.dataDir);
  let isWriting = false;
  parts.add("data directory lock", () => {
    // Keep the lock if the log did not close, so that two nodes never write to one directory.
    if (!isWriting) lock.release();
  });
  refuseHalfRecovered(fileSystem, config.dataDir);
  // Invalid certificates fail the start before anything is written or any socket is opened.
  const certificates = await NodeCertificates.open(config, systemCertificatePorts(logger));
  parts.add("certificates", () => certificates.close());
  await checkSyslogFiles(config);
  await checkListening(config);
  const settings = new Settings(config);
  const renewed = finishRenewal(fileSystem, renewalPaths(config), {
    renew: () => renewIdentity(fileSystem, config.dataDir),
    logger,
  });
  const preparedAtRest = await prepareNodeAtRest({ settings, fileSystem, logger });
  const { identity, formerIds, incarnation, isFirstStart, logBegun } = loadIdentity(fileSystem, {
    dataDirectory: config.dataDir,
    nodeName: config.nodeName,
  });
  const history = new HistoryFile({
    fileSystem,
    dataDirectory: config.dataDir,
    nodeId: identity.id,
    incarnation,
    logger,
  });
  parts.add("disk history", () => history.close());
  reserveSpareSpace(fileSystem, config.dataDir);
  const table = createCommandTable();
  const newNames = namesForClients(table, config.renamedCommands ?? []);
  const draining = new Draining();
  const ending = new NodeShutdown({ parts, draining, logger, delayMs: config.shutdownDelayMs });
  const local: LocalNode = {
    ...starting,
    config,
    settings,
    openFiles,
    fileSystem,
    certificates,
    identity: { ...identity, formerIds },
    incarnation,
    history,
    table,
    draining,
    ending,
  };

  const refusals = new BufferedPeerRejections();
  const links = await joinCluster(local, {
    waiting: (problem) => {
      progress.ends();
      return waitingServer(local, problem);
    },
    onRefused: (refusal) => refusals.take(refusal),
  });
  parts.add("peer links", () => links.stop());
  const { clusterId } = links.genesis;
  const atRest = (await preparedAtRest?.begin({ nodeId: identity.id, clusterId })) ?? null;
  const safeMode = new NodeSafeMode({
    ...local,
    nodeId: identity.id,
    clusterId,
    links,
    credentials: certificates.clients,
    openAudit: () => openAudit(local, clusterId),
    onWaiting: () => progress.ends(),
  });
  parts.add("apply progress", () => safeMode.recorder.close());
  // The main thread would otherwise be idle while the recorder's thread starts.
  if (config.httpPort !== null) await Promise.all([loadHttpModules(), safeMode.recorder.started]);
  const joined: JoinedNode = { ...local, links, atRest, safeMode };
  const startupProblem = (): string =>
    safeMode.notice ?? progress.problem ?? "the node is starting";
  const open = () => waitingServer(local, startupProblem);
  const running = await withStartupProbes(openReplica(joined), { open, logger });
  const { replica } = running;
  isWriting = true;
  const closeLog = async (): Promise<void> => {
    await running.close();
    isWriting = false;
  };
  parts.add("log", closeLog, LOG_CLOSE_TIMEOUT_MS);
  logBegun();
  const isRestored = wasRestored(fileSystem, config.dataDir);
  const hasPeerCertificates = certificates.peers !== null;
  checkRecoveredFits(
    { config, hasPeerCertificates, nodeId: identity.id, genesis: links.genesis },
    { isAlone: isAlone(replica, identity.id), isRestored },
  );
  const probes = await startProbes(joined, running);
  const view = liveReplicaView({
    logger,
    config: () => settings.current(),
    replica,
    genesis: links.genesis,
    self: links.self,
    locationOf: (name) => links.network.locationOf(name),
    damage: () => running.damage(),
    ...(probes === null ? {} : { liveness: probes }),
  });
  const restoredFrom = isRestored && isFirstStart ? (formerIds.at(-1) ?? "a backup") : null;
  const audit = await startAudit(joined, running.damage(), renewed, restoredFrom);
  parts.add("audit log", () => audit.close());
  certificates.attachAudit(audit);
  refusals.attach(audit);
  safeMode.audit = audit;
  parts.add("last audit record", () => audit.record(nodeStopped(ending.cause)));
  const node: RunningNode = { ...joined, running, replica, probes, view, audit };
  const promotion = runStandby(node, lostKeyList);
  runMembership(node, promotion);
  audit.attachAnchors(view.anchors, () => !view.isCatchingUp());
  const { addresses, readiness, booted } = await serveNode(node, promotion, newNames);
  if (ownsProcess) {
    const endCollecting = collectWhenIdle(
      () => view.keyspace.usedBytes + replica.core.logBytes(),
      (err) =>
        logger.warn({ err }, "idle garbage collection is unavailable, so memory is returned later"),
      () => replica.busy.commandBegins(),
    );
    parts.add("idle garbage collection", endCollecting);
  }
  parts.add("start progress", followReplay(replica, progress));
  const refusal = (): string | null => readiness.refusal();
  promotion.problem = refusal;
  parts.add("serving notice", announceServing({ booted, refusal, logger }));
  const waitsForFirstShard = config.shardId !== 0 || replica.machine.shards.isSecondary;
  if (isAlone(replica, identity.id) && !waitsForFirstShard) {
    await caughtUp(replica, ending.ended);
    const problem = await booted;
    if (problem !== null) throw problem;
  } else {
    // `booted` (the initial users and settings) depends on other nodes, so do not wait for it.
    void booted.then((problem) => {
      if (problem !== null) ending.fail(problem);
    });
  }

  return {
    nodeId: identity.id,
    clusterId,
    addresses,
    replica: view,
    shardRecord: () => replica.machine.shards.record,
    notReady: refusal,
    livenessProblem: () =>
      checkLiveness(
        { pingLogWorker: (onAnswer) => running.disk.log.ping(onAnswer) },
        LOG_WORKER_REPLY_MS_MAX,
      ),
    reloadCertificates: async () => {
      await certificates.reload("signal");
      await atRest?.lookAtKey();
    },
    stop: () => ending.stop(),
    stopped: ending.ended,
  };
}

/** Whether this node is the only member in the log's configuration. */
function isAlone(replica: Replica, nodeId: string): boolean {
  const { voters, votersOutgoing, learners } = replica.core.status().configuration;
  return [...voters, ...votersOutgoing, ...learners].every((id) => id === nodeId);
}

/** Waits until reads are served. @throws the error that stopped the node in the meantime */
async function caughtUp(replica: Replica, ended: Promise<Error | null>): Promise<void> {
  const end = ended.then((error) => ({ error }));
  while (!replica.service.isCaughtUp) {
    const ending = await Promise.race([end, sleep(CATCH_UP_POLL_MS, null)]);
    if (ending === null) continue;
    if (ending.error !== null) throw ending.error;
    return;
  }
}
