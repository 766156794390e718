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
import type { NodeHandle, StartNodeOptions } from "./node-handle.ts";
import { checkSyslogFiles } from "../../security/audit/create-audit-trail.ts";
import { nodeStopped } from "../../security/audit/events.ts";
import { systemCertificatePorts } from "../../platform/tls/ports.ts";
import { checkLiveness, LOG_WORKER_REPLY_MS_MAX } from "../../server/http/liveness.ts";
import { collectWhenIdle } from "../../platform/os/idle-gc.ts";
import { openFilesMax } from "../../platform/os/open-files.ts";
import { makeGlobalsPlain } from "../../platform/os/plain-globals.ts";
import { ShutdownCommand, NodeShutdown } from "./shutdown/node-shutdown.ts";
import { coldOpenFilesLimit, withinOpenFiles } from "./wiring/client-limits.ts";
import { Draining } from "./shutdown/draining.ts";
import { wasRestored } from "./identity/genesis-file.ts";
import { checkRecoveredFits } from "./identity/settings-fit.ts";
import { refuseHalfRecovered } from "./identity/half-recovered.ts";
import { loadIdentity, renewIdentity } from "./identity/identity.ts";
import { checkListening } from "./listen-check.ts";
import { liveReplicaView } from "./wiring/live-replica-view.ts";
import { BufferedPeerRejections, openAudit, startAudit } from "./wiring/node-audit.ts";
import { joinCluster, peerPolicy } from "./boot/join-cluster.ts";
import { NodeCertificates } from "./wiring/node-certificates.ts";
import { loadHttpModules, withStartupProbes, waitingServer } from "./wiring/node-http.ts";
import { runMembership } from "./wiring/node-membership.ts";
import { startProbes } from "./wiring/node-probes.ts";
import { runStandby } from "./wiring/node-standby.ts";
import { prepareNodeAtRest } from "./wiring/node-at-rest.ts";
import { openReplica, type RunningReplica } from "./boot/open-replica.ts";
import { Parts } from "./shutdown/parts.ts";
import { namesForClients } from "./renamed-commands.ts";
import { followReplay, StartProgress } from "./boot/start-progress.ts";
import { serveNode } from "./serve-node.ts";
import { announceServing } from "./log-notices.ts";
import { NodeSafeMode } from "./safe-mode/node-safe-mode.ts";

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
  const progress = new StartProgress({
    logger,
    monotonicMs: () => performance.now(),
    onProgress: (problem) => options.onProgress?.(problem),
  });
  const starting = { config, logger, signal, progress, ownsProcess, lostKeyList };
  try {
    return await startOnce(starting);
  } catch (error) {
    if (!(error instanceof RepairError) || error.code !== "PAST_UNKNOWN") throw error;
    logger.error(
      { err: error },
      "the Raft log and vote record are corrupt; quarantining the files and rejoining the " +
        "cluster with a new node ID",
    );
    beginRenewal(new NodeFileSystem(), config.dataDir, error.message);
    return await startOnce(starting);
  }
}

/** Uses its own destination, because pino's default registers a process exit listener even when it is disabled. */
export function silentLogger(): Logger {
  return pino({ enabled: false }, { write: () => undefined });
}

interface Starting {
  readonly config: NodeConfig;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  readonly progress: StartProgress;
  readonly ownsProcess: boolean;
  /** The keys that a promotion has just lost. See PromotionPorts. */
  readonly lostKeyList: string;
}

async function startOnce(starting: Starting): Promise<NodeHandle> {
  const parts = new Parts();
  try {
    return await assemble(starting, parts);
  } catch (error) {
    await parts.close(starting.logger);
    throw error;
  }
}

async function assemble(starting: Starting, parts: Parts): Promise<NodeHandle> {
  const { logger, signal, progress } = starting;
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
  reserveSpareSpace(fileSystem, config.dataDir);
  const table = createCommandTable();
  const newNames = namesForClients(table, config.renamedCommands ?? []);
  const draining = new Draining();
  const ending = new NodeShutdown({
    parts,
    draining,
    logger,
    delayMs: config.shutdownDelayMs,
  });
  const fail = (error: Error): void => ending.fail(error);

  const startupProblem = (): string | null => progress.problem;
  const serveProbes = (problem: () => string): Promise<{ close(): Promise<void> }> =>
    waitingServer({ config, settings, certificates, logger, problem, startupProblem });
  const refusals = new BufferedPeerRejections();
  const links = await joinCluster({
    config,
    identity: { ...identity, formerIds },
    fileSystem,
    logger,
    credentials: certificates.peers,
    policy: () => peerPolicy(settings.current()),
    location: () => ({
      region: settings.current().region,
      zone: settings.current().availabilityZone,
    }),
    joinToken: () => settings.current().joinToken,
    waiting: (problem) => {
      progress.ends();
      return serveProbes(problem);
    },
    signal,
    onRefused: (refusal) => refusals.take(refusal),
  });
  parts.add("peer links", () => links.stop());
  const { clusterId } = links.genesis;
  const atRest = (await preparedAtRest?.begin({ nodeId: identity.id, clusterId })) ?? null;
  const safeMode = new NodeSafeMode({
    config,
    fileSystem,
    nodeId: identity.id,
    clusterId,
    links,
    credentials: certificates.clients,
    logger,
    signal,
    openAudit: () => openAudit({ config, nodeId: identity.id, links, logger }),
    onWaiting: () => progress.ends(),
  });
  parts.add("apply progress", () => safeMode.recorder.close());
  // The main thread would otherwise be idle while the recorder's thread starts.
  if (config.httpPort !== null) await Promise.all([loadHttpModules(), safeMode.recorder.started]);
  const opening = openReplica({
    safeMode,
    config,
    identity,
    incarnation,
    genesis: links.genesis,
    fileSystem,
    links,
    table,
    encryption: atRest?.keys() ?? null,
    coldOpenFilesMax: coldOpenFilesLimit(config, openFiles),
    logger,
    progress,
    onFailed: fail,
  });
  const running = await withStartupProbes(opening, {
    open: () => serveProbes(() => safeMode.notice ?? progress.problem ?? "the node is starting"),
    logger,
  });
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
    { isAlone: isAlone(running, identity.id), isRestored },
  );
  const probes = await startProbes({ config, links, running, thread: safeMode.recorder, logger });
  if (probes !== null) parts.add("pings", () => probes.stop());
  const view = liveReplicaView({
    logger,
    config: () => settings.current(),
    replica: running.replica,
    genesis: links.genesis,
    self: links.self,
    locationOf: (name) => links.network.locationOf(name),
    damage: () => running.damage(),
    ...(probes === null ? {} : { liveness: probes }),
  });
  const audit = await startAudit({
    config,
    nodeId: identity.id,
    links,
    damage: running.damage(),
    renewed,
    restoredFrom: isRestored && isFirstStart ? (formerIds.at(-1) ?? "a backup") : null,
    logger,
  });
  parts.add("audit log", () => audit.close());
  certificates.attachAudit(audit);
  refusals.attach(audit);
  safeMode.audit = audit;
  parts.add("last audit record", () => audit.record(nodeStopped(ending.cause)));
  const { replica } = running;
  const promotion = runStandby(
    {
      settings,
      fileSystem,
      links,
      replica,
      view,
      ending,
      logger,
      lostKeyList: starting.lostKeyList,
    },
    parts,
  );
  const endMembership = runMembership({
    replica,
    promotion,
    links,
    settings,
    audit,
    logger,
    isDrained: () => draining.isDrained,
    removed: fail,
  });
  parts.add("membership", endMembership);
  audit.attachAnchors(view.anchors, () => !view.isCatchingUp());
  const { addresses, readiness, booted } = await serveNode(
    {
      config,
      settings,
      openFiles,
      fileSystem,
      logger,
      certificates,
      atRest,
      table,
      newNames,
      links,
      running,
      promotion,
      incarnation,
      probes,
      view,
      audit,
      draining,
      ending: new ShutdownCommand({ ending, draining, delayMs: config.shutdownDelayMs }),
      progress,
    },
    parts,
  );
  if (starting.ownsProcess) {
    const endCollecting = collectWhenIdle(
      () => view.keyspace.usedBytes + running.replica.core.logBytes(),
      (err) =>
        logger.warn({ err }, "idle garbage collection is unavailable, so memory is returned later"),
      () => running.replica.busy.commandBegins(),
    );
    parts.add("idle garbage collection", endCollecting);
  }
  parts.add("start progress", followReplay(running.replica, progress));
  const refusal = (): string | null => readiness.refusal();
  promotion.problem = refusal;
  parts.add("serving notice", announceServing({ booted, refusal, logger }));
  const waitsForFirstShard = config.shardId !== 0 || running.replica.machine.shards.isSecondary;
  if (isAlone(running, identity.id) && !waitsForFirstShard) {
    await caughtUp(running, ending.ended);
    const problem = await booted;
    if (problem !== null) throw problem;
  } else {
    // `booted` (the initial users and settings) depends on other nodes, so do not wait for it.
    void booted.then((problem) => {
      if (problem !== null) fail(problem);
    });
  }

  return {
    nodeId: identity.id,
    clusterId: links.genesis.clusterId,
    addresses,
    replica: view,
    shardRecord: () => running.replica.machine.shards.record,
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
function isAlone(running: RunningReplica, nodeId: string): boolean {
  const { voters, votersOutgoing, learners } = running.replica.core.status().configuration;
  return [...voters, ...votersOutgoing, ...learners].every((id) => id === nodeId);
}

/** Waits until reads are served. @throws the error that stopped the node in the meantime */
async function caughtUp(running: RunningReplica, ended: Promise<Error | null>): Promise<void> {
  const end = ended.then((error) => ({ error }));
  while (!running.replica.service.isCaughtUp) {
    const time = new Promise<null>((resolve) => setTimeout(resolve, CATCH_UP_POLL_MS, null));
    const ending = await Promise.race([end, time]);
    if (ending === null) continue;
    if (ending.error !== null) throw ending.error;
    return;
  }
}
