/**
 * Writes the data directory of a new single-node cluster that other nodes can join. The cluster and the node get new
 * IDs, so the old and the new cluster never accept each other's members.
 */
import { randomUUID } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  ColdFiles,
  FileSnapshotStore,
  SegmentedLog,
  type FileSystem,
  type ColdFilesOptions,
} from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import { Settings } from "../../config/settings.ts";
import { PRIORITY_DEFAULT } from "../../engine/membership/limits.ts";
import type { Member } from "../../engine/membership/member.ts";
import type { MembersSnapshot } from "../../engine/membership/member-writes.ts";
import { repairPaths } from "../../cluster/disk-repair/paths.ts";
import { SnapshotTaker } from "../../cluster/replica/snapshots/snapshot-taker.ts";
import { persistGenesis } from "../startup/identity/genesis-file.ts";
import { persistIdentity } from "../startup/identity/identity.ts";
import { prepareNodeAtRest } from "../startup/wiring/node-at-rest.ts";
import type { StateHeader } from "../../engine/state-machine/snapshot-format.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { BackupError } from "../export/errors.ts";
import { sealedSegments } from "./loaded-state.ts";
import type { OfflineSegments } from "./offline-segments.ts";

export interface NewClusterOptions {
  readonly fileSystem: FileSystem;
  /** Supplies the data directory, node name, addresses and at-rest settings. */
  readonly config: NodeConfig;
  /** Earlier node IDs of this directory. Files that remain there may refer to them. */
  readonly formerIds: readonly string[];
  readonly logger: Logger;
  /** The source of the state's segments. Their temporary files are used up. */
  readonly segments: OfflineSegments | undefined;
}

export interface NewCluster {
  readonly clusterId: string;
  readonly nodeId: string;
}

/**
 * Writes `identity.json` last, because no node starts on the other files without it. @throws StorageError, AtRestError,
 * or a system error
 */
export async function writeNewCluster(
  machine: StateMachine,
  options: NewClusterOptions,
): Promise<NewCluster> {
  const { fileSystem, config, formerIds } = options;
  const { dataDir, nodeName: name } = config;
  const nodeId = randomUUID();
  const clusterId = randomUUID();
  const self: Member = {
    id: nodeId,
    name,
    peerAddress: config.peerAnnounce,
    clientAddress: config.clientAnnounce,
  };
  machine.changes.stamps.skipLostHistory(Math.max(Date.now(), machine.timeMs));
  await withPlaces(options, { nodeId, clusterId }, async (places) => {
    // Create an empty log, which startup resets to follow the snapshot. Without any log, startup would conclude that
    // the node has lost its votes.
    const { log } = SegmentedLog.open(fileSystem, places.log);
    log.append({ hardState: { term: machine.appliedTerm, vote: null, commit: 0 }, entries: [] });
    log.sync();
    log.close();
    await moveSegments(machine, options, places.cold);
    const store = await FileSnapshotStore.open(places.snapshots);
    await takeSnapshot(machine, store, self);
  });
  const genesis = { clusterId, members: [self] };
  persistGenesis(fileSystem, dataDir, genesis, { id: nodeId, name, isRestored: true });
  persistIdentity(fileSystem, dataDir, { id: nodeId, name, formerIds, hasLog: true });
  return { clusterId, nodeId };
}

/** Passes the locations and keys of a node's files to `use`. @throws AtRestError as at startup */
export async function withPlaces<T>(
  { fileSystem, config, logger }: Pick<NewClusterOptions, "fileSystem" | "config" | "logger">,
  owner: NewCluster,
  use: (places: ReturnType<typeof repairPaths>) => T | Promise<T>,
): Promise<T> {
  const prepared = await prepareNodeAtRest({ settings: new Settings(config), fileSystem, logger });
  const atRest = await prepared?.begin(owner);
  try {
    const encryption = atRest?.keys() ?? null;
    return await use(repairPaths({ ...config, clusterId: owner.clusterId, encryption }));
  } finally {
    atRest?.close();
  }
}

/** Rewrites each segment, because a file is bound to the IDs and keys of its node. */
async function moveSegments(
  machine: StateMachine,
  { fileSystem, segments }: NewClusterOptions,
  place: ColdFilesOptions,
): Promise<void> {
  const needed = sealedSegments(machine);
  if (needed.length === 0) return;
  if (segments === undefined) {
    throw new BackupError("FOREIGN", "the state has cold values, but not their segments");
  }
  const store = ColdFiles.open(fileSystem, place);
  try {
    for (const segment of needed) {
      store.writeSync(segment, segments.readSegment(segment));
      await segments.discard(segment);
    }
  } finally {
    store.close();
  }
}

async function takeSnapshot(
  machine: StateMachine,
  store: FileSnapshotStore,
  self: Member,
): Promise<void> {
  const configuration = { voters: [self.id], votersOutgoing: [], learners: [], learnersNext: [] };
  const state = {
    keyspace: machine.keyspace,
    appliedIndex: machine.appliedIndex,
    appliedTerm: machine.appliedTerm,
    configuration,
    header: () => headerFor(machine, self),
  };
  await new Promise<void>((resolve, reject) => {
    const work = (): void => {
      taker.step();
      if (taker.isRunnable) soon();
    };
    const soon = (): void => void nextTurn().then(work).catch(reject);
    const taker = new SnapshotTaker(state, store, {
      onRunnable: soon,
      onTaken: () => resolve(),
      onFailed: reject,
    });
    soon();
  });
}

/**
 * Keeps keys, users and cluster time. Drops the old cluster's members, its sessions (which deduplicate writes) and its
 * audit anchors (replicated hashes of the audit logs).
 */
function headerFor(machine: StateMachine, self: Member): StateHeader {
  const { level, levelVersion } = machine.members;
  const priority = PRIORITY_DEFAULT;
  const record = { ...self, tlsAddress: null, priority, featureLevel: level, version: "" };
  const members: MembersSnapshot = {
    seats: [{ record, announcedPriority: priority, since: 0, isLeaving: false }],
    joiners: [],
    removed: [],
    change: null,
    lastChangeId: 0,
    level,
    levelVersion,
    alarms: [],
  };
  // The new cluster has no blocked clients, and a Redis replica of the old one may have writes that it lacks.
  const { waiting: _waiting, feed: _feed, ...header } = machine.header();
  return { ...header, sessions: [], anchors: [], members };
}
