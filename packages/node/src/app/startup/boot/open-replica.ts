/** Recovers the state on disk and creates a replica with the real clock, disk and peer links. */
import { dataLimitOf } from "../../../config/max-memory.ts";
import {
  KeyspaceError,
  type SnapshotFiles,
  type UseCounting,
  type WorkerLogWriter,
  type ColdStore,
} from "@ferrite/storage";
import { randomBytes } from "node:crypto";
import { getHeapStatistics } from "node:v8";
import { promisify } from "node:util";
import { RaftError, type NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import { foundsAlone } from "../../../config/founders.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "../../../config/table/cluster-settings.ts";
import { ContinuousClock, machineTime } from "../../../platform/os/continuous-clock.ts";
import {
  openGroupDisk,
  type DamageFacts,
  type GroupDisk,
} from "../../../cluster/disk-repair/group-disk.ts";
import { renewOlderCopy } from "../../../cluster/disk-repair/renewal.ts";
import { DiskHistory } from "../../../cluster/transport/disk-history.ts";
import { repairPaths } from "../../../cluster/disk-repair/paths.ts";
import {
  DEFAULT_REPLICA_LIMITS,
  initialConfiguration,
  type ReplicaLimits,
} from "../../../cluster/replica/options.ts";
import type { ReplicaEvents } from "../../../cluster/replica/components.ts";
import { Replica } from "../../../cluster/replica/replica.ts";
import { Ticker, tickingOf } from "../../../cluster/replica/rounds/ticker.ts";
import { touchMemory } from "../../../platform/os/touch-memory.ts";
import { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import { accessPorts } from "./access-ports.ts";
import { FailStop } from "../shutdown/fail-stop.ts";
import type { ClusterLinks, LocalNode } from "./join-cluster.ts";
import { keyspaceSeed } from "../identity/identity.ts";
import { ColdTier, type ColdTierPorts } from "../../../cluster/replica/tiering/cold-tier.ts";
import { ReplicaSignals } from "./replica-signals.ts";
import { processCpuMs, StallLogger } from "../log-notices.ts";
import { sha1 } from "../../../platform/os/sha1.ts";
import type { NodeSafeMode } from "../safe-mode/node-safe-mode.ts";
import { collectGarbage } from "../../../platform/os/full-gc.ts";
import { memoryLimit } from "../../../platform/os/memory-limit.ts";
import { replayOlderLog } from "../../../cluster/replica/backlog/older-log-replay.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import { restoreSnapshot } from "../../../cluster/replica/snapshots/snapshot-installer.ts";
import type { SafeMode } from "../../../cluster/replica/safe-mode/safe-mode.ts";
import { readFileSync, writeFile } from "node:fs";
import { noteCorruptSegment, takeCorruptSegment } from "../../../cluster/disk-repair/distrust.ts";
import { ReplayGate } from "../../../cluster/replica/tiering/replay-gate.ts";
import { linkedMembers } from "../../../engine/membership/membership-service.ts";
import type { AtRestService } from "../../../security/encryption-at-rest/at-rest-service.ts";
import { coldOpenFilesLimit } from "./client-limits.ts";

/**
 * The file `scrub-position` holds the ID of the segment that the scrub has verified last, so that a node which restarts
 * often still verifies all its segments. It is only a hint, so it is not synced, and any other content counts as 0.
 */
function scrubPosition({
  config,
  logger,
}: JoinedNode): NonNullable<ColdTierPorts["scrubPosition"]> {
  const path = `${config.dataDir}/scrub-position`;
  const report = (err: unknown): void => {
    if (err === null || (err as NodeJS.ErrnoException).code === "ENOENT") return;
    logger.warn(
      { err },
      "the position of the scrub cannot be kept; a restart may repeat part of it",
    );
  };
  let lastId = 0;
  try {
    lastId = Number.parseInt(readFileSync(path, "latin1"), 10) || 0;
  } catch (error) {
    report(error);
  }
  return { lastId, save: (id) => writeFile(path, `${id}\n`, { mode: 0o600 }, report) };
}

/** Connects a node's cold tier to the real clock, disk and peer links while the node starts. */
function openColdTier(node: JoinedNode, store: ColdStore, signals: ReplicaSignals): ColdTier {
  const { config, fileSystem, logger } = node;
  let notedId = 0;
  return new ColdTier({
    nodeId: node.identity.id,
    store,
    transport: node.links.network,
    monotonicMs: () => performance.now(),
    scrubPosition: scrubPosition(node),
    events: {
      coldSegment: (...report) => signals.coldSegment(...report),
      coldDirectoryFailed: (err) =>
        logger.error({ err }, "the directory of cold values cannot be listed"),
      failed: (error) => signals.failed(error),
      blockingReadFailed: ({ id }, isLost) => {
        // A command that needs a lost value stops every node, and only safe mode can skip it.
        if (!isLost) node.safeMode.recorder.commandInterrupted();
        if (id === notedId) return;
        notedId = id;
        try {
          noteCorruptSegment(fileSystem, config.dataDir, id);
        } catch (err) {
          logger.error({ err, segment: id }, "could not note a corrupt segment for the next start");
        }
      },
    },
  });
}

/** `machine` must hold the state of the newest snapshot. */
function beginColdReplay(node: JoinedNode, cold: ColdTier, machine: StateMachine): ReplayGate {
  const { config, links } = node;
  const gate = new ReplayGate(cold, machine, {
    commands: node.table,
    maxMemoryBytes: dataLimitOf(config),
    after: (delayMs, run) => void setTimeout(run, delayMs),
    connect: (onPayload) => {
      links.network.setMembers({ ...linkedMembers(machine.members, false), isBehind: true });
      // Raft is not running, so to the other members this node is still down.
      const events = { onPayload, onConnected: () => undefined, onDisconnected: () => undefined };
      links.activate(events, () => Date.now());
    },
  });
  cold.restored(takeCorruptSegment(node.fileSystem, config.dataDir));
  return gate;
}

/** A node that knows its cluster. */
export interface JoinedNode extends LocalNode {
  readonly links: ClusterLinks;
  /** Null without encryption at rest. */
  readonly atRest: AtRestService | null;
  readonly safeMode: NodeSafeMode;
}

export interface RunningReplica {
  readonly replica: Replica;
  /** Exposed for key rotation. */
  readonly disk: RunningDisk;
  /** Starts the ticks and the delivery of peer messages. */
  start(): void;
  /** Its listeners can be replaced. */
  readonly signals: ReplicaSignals;
  /** The listener runs on every tick of the replica, at least four times a second. */
  onTick(listener: () => void): void;
  /** See Replica.leaderSuspected. */
  suspectLeader(leader: NodeId): void;
  /** The LFU parameters, shared by every keyspace that this node creates. Mutable for CONFIG SET. */
  readonly useCounting: UseCounting;
  /** The corruption found on disk, and the entries that are still missing because of it. */
  damage(): DamageFacts;
  close(): Promise<void>;
}

interface RunningDisk {
  /** Its `ping` is a liveness check: the worker calls back unless it is blocked on the disk. A full disk does not count as blocked. */
  readonly log: WorkerLogWriter;
  readonly snapshots: SnapshotFiles;
  readonly cold: GroupDisk["cold"];
  readonly verifyCold: ColdTier["verify"];
}

export async function openReplica(node: JoinedNode): Promise<RunningReplica> {
  const { config, fileSystem, logger, links, progress } = node;
  const { genesis } = links;
  const access = accessPorts(node.table);
  const useCounting = { logFactor: config.lfuLogFactor, decayMinutes: config.lfuDecayMinutes };
  const olderCopy = (evidence: string): Error => renewOlderCopy(fileSystem, config, evidence);
  const signals = new ReplicaSignals({
    logger,
    fileSystem,
    dataDirectory: config.dataDir,
    monotonicMs: () => performance.now(),
    onFailed: (error) => {
      const lacksEntries = error instanceof RaftError && error.code === "acknowledgedEntriesLost";
      node.ending.fail(lacksEntries ? olderCopy(error.message) : error);
    },
  });
  const failStop = new FailStop((error) => signals.failed(error));
  let serving: { readonly machine: StateMachine };
  const safeMode = await node.safeMode.open(() => serving.machine);
  progress.begins("reading the log");
  const disk = await openGroupDisk(
    {
      fileSystem,
      dataDirectory: config.dataDir,
      places: repairPaths({ ...config, ...genesis, encryption: node.atRest?.keys() ?? null }),
      // The size to which a running node trims its log cache.
      heldBytes: config.logCacheBytesMax / 2,
      coldOpenFilesMax: coldOpenFilesLimit(config, node.openFiles),
      mayRepair: config.repairDamagedDisk,
      // Other nodes may have the data that this one has lost.
      hasPeers:
        !foundsAlone(config) ||
        node.history.initial.seen.length > 0 ||
        genesis.members.some(({ id }) => id !== node.identity.id),
      logger,
    },
    { onFailure: (error) => signals.failed(error), onSpace: (lacks) => signals.space(lacks) },
  );
  const { snapshots, snapshot, writer, repair } = disk;
  const cold = openColdTier(node, disk.cold, signals);
  const newMachine = (): StateMachine =>
    new StateMachine({
      access,
      useCounting,
      coldValues: cold,
      observer: node.safeMode.recorder,
      commands: node.table,
      sha1,
      hashSeed: keyspaceSeed(genesis.clusterId),
      configuration: initialConfiguration(genesis),
      members: genesis.members,
      keyspaceChunksMax: config.keyspaceChunksMax,
      touchMemory,
      collectGarbage,
    });
  // No closure may capture `machine`: it would keep that state in memory after a snapshot has replaced it.
  const machine = newMachine();
  serving = { machine };
  const recovered = safeMode.planReplay(disk.recovered);
  try {
    await loadState({ ...disk, recovered }, machine, node, cold, safeMode, signals);
  } catch (error) {
    signals.distrustAfter(error);
    cold.files.close();
    await new Promise<void>((resolve) => writer.close(resolve));
    throw error;
  }
  if (recovered.tornTailBytes > 0) {
    const bytes = recovered.tornTailBytes;
    logger.info({ bytes }, "truncated an incomplete last write from the log");
  }
  const snapshotIndex = snapshot?.index ?? 0;
  logger.info(
    { snapshotIndex, entries: machine.appliedIndex - snapshotIndex + recovered.entries.length },
    "recovered from disk",
  );
  const ticker = createTicker(node, failStop, signals);
  const replica = new Replica(
    {
      nodeId: node.identity.id,
      genesis,
      incarnation: node.incarnation,
      limits: replicaLimits(config),
      recovered: {
        ...recovered,
        snapshot,
        machine,
        olderEntries: recovered.left,
        formerLogEnd: repair.floor,
      },
      newMachine,
    },
    {
      clock: new ContinuousClock(machineTime, (suspendedMs) => signals.suspended(suspendedMs)),
      random: () => Math.random(),
      newSecret: () => randomBytes(32).toString("hex"),
      defer: (run) => void setImmediate(() => failStop.run(() => ticker.run(run))),
      after: (delayMs, run) => void setTimeout(run, delayMs),
      touchMemory,
      log: signals.timed(failStop.log(writer)),
      logCursor: (index, termAt) => writer.cursor(index, termAt),
      snapshots,
      cold,
      transport: links.network,
      featureLevelOf: (peer) => links.network.featureLevelOf(peer),
      commands: node.table,
      events: signals,
      safeMode,
    },
  );
  serving = replica;
  signals.attach(replica);
  let tickListener = (): void => undefined;
  return {
    replica,
    signals,
    useCounting,
    disk: {
      log: writer,
      snapshots,
      cold: disk.cold,
      verifyCold: (segment) => cold.verify(segment),
    },
    start() {
      const file = node.history;
      links.network.watchHistory(
        new DiskHistory(node.identity.id, replica.core, file.initial, (next) => file.save(next)),
        (evidence) =>
          failStop.run(() => {
            throw olderCopy(evidence);
          }),
      );
      links.activate(failStop.events(ticker.events(replica)), () => replica.logicalNowMs());
      const ticking = tickingOf(replica, (count) => {
        // Runs before the tick, in which the replica may itself send a request to the leader and start waiting for it.
        tickListener();
        replica.tick(count);
        repair.look(replica.core.floor());
      });
      // A sole voter becomes the leader on its first tick.
      failStop.run(() => ticker.start(ticking));
    },
    onTick: (listener) => (tickListener = listener),
    suspectLeader: (leader) =>
      failStop.run(() => ticker.run(() => replica.leaderSuspected(leader))),
    damage: () => repair.facts,
    close() {
      ticker.stop();
      replica.stop();
      return new Promise((resolve) => writer.close(resolve));
    },
  };
}

function createTicker(
  { config, logger }: JoinedNode,
  failStop: FailStop,
  signals: ReplicaSignals,
): Ticker {
  const runningMs = (): number => performance.now();
  const standstills = new StallLogger({
    logger,
    electionTimeoutMs: config.electionTimeoutMs,
    monotonicMs: runningMs,
    processorMs: processCpuMs,
    lastLongRun: () => signals.lastLongRun(),
  });
  return new Ticker({
    tickMs: DEFAULT_REPLICA_LIMITS.tickMs,
    runningMs,
    after: (delayMs, run) => {
      const timer = setTimeout(() => failStop.run(run), delayMs);
      return () => clearTimeout(timer);
    },
    fired: (lateMs) => standstills.fired(lateMs),
  });
}

function replicaLimits(config: NodeConfig): ReplicaLimits {
  return {
    ...DEFAULT_REPLICA_LIMITS,
    queueBytesMax: config.proposalQueueBytesMax,
    commandBytesMax: config.peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES,
    timeoutMs: config.proposalTimeoutMs,
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    electionTimeoutMs: config.electionTimeoutMs,
    diskStallTimeoutMs: config.diskStallTimeoutMs,
    stateCheckIntervalMs: config.stateCheckIntervalMs,
    snapshotLogBytes: config.snapshotLogBytes,
    logCacheBytesMax: config.logCacheBytesMax,
    maxStalenessMs: config.replicaMaxStalenessMs,
    serveStaleData: config.replicaServeStaleData,
    leaseReads: config.leaseReads,
    leaseDelayMsMax: config.leaseDelayMsMax,
    maxMemoryBytes: dataLimitOf(config),
    memory: { processBytes: memoryLimit().bytes, heapBytes: getHeapStatistics().heap_size_limit },
    maxMemorySamples: config.maxMemorySamples,
    aclMaxStalenessMs: config.aclMaxStalenessMs,
  };
}

/** Restores the snapshot into an empty state machine and applies the entries that precede the in-memory log. */
async function loadState(
  { snapshots, snapshot, writer, recovered: { left, entries } }: GroupDisk,
  machine: StateMachine,
  node: JoinedNode,
  cold: ColdTier,
  safeMode: SafeMode,
  events: ReplicaEvents,
): Promise<void> {
  const { progress } = node;
  if (snapshot !== null) {
    progress.begins("restoring the snapshot");
    await new Promise<void>((resolve, reject) => {
      restoreSnapshot(
        snapshots,
        snapshot,
        machine,
        (error) => (error === null ? resolve() : reject(withAdvice(error))),
        (readBytes) => progress.reached(readBytes, snapshot.sizeBytes),
      );
    });
  }
  const gate = beginColdReplay(node, cold, machine);
  if (left === undefined) return;
  progress.begins("applying the older part of the log");
  await promisify(replayOlderLog)(left, machine, {
    safeMode,
    gate,
    tail: entries,
    logCursor: (index, termAt) => writer.cursor(index, termAt),
    defer: (run) => void setImmediate(run),
    commandThrew: (name, error) => events.commandThrew(name, error),
    onProgress: (appliedBytes) => progress.reached(appliedBytes, left.sizeBytes),
  });
}

function withAdvice(error: Error): Error {
  if (!(error instanceof KeyspaceError) || error.code !== "RESTORE_INVALID_VALUES") return error;
  const advice =
    "If a quorum of the other members runs, delete these keys there and start this node with an empty data " +
    "directory. Otherwise `ferrite recover --from-survivor` gets all other keys back";
  return new ReplicaError("BAD_SNAPSHOT", `${error.message}. ${advice}`, { cause: error });
}
