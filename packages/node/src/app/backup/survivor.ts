/** Reads the snapshot and log of a stopped node and combines them as startup does. */
import type { Entry, Index, SnapshotMeta } from "@ferrite/raft";
import {
  ColdFiles,
  FileSnapshotStore,
  openRepair,
  SegmentedLog,
  type FileSystem,
  type InvalidKey,
  type SnapshotStore,
} from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import { keyList, LOST_KEYS_NAMED_MAX } from "../../cluster/replica/tiering/tiering-facts.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { initialConfiguration } from "../../cluster/replica/options.ts";
import { loadGenesis, type GenesisOwner } from "../startup/identity/genesis-file.ts";
import { storedIdentity } from "../startup/identity/identity.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { BackupError } from "../export/errors.ts";
import type { OnLost } from "../export/segment-reading.ts";
import { emptyState, loadState } from "./loaded-state.ts";
import {
  entriesBefore,
  restOfLog,
  replayReadable,
  findSlowCommand,
  type CommandPosition,
  type LogRest,
} from "./survivor-replay.ts";
import { salvageSegments, type OfflineSegments, type Salvaged } from "./offline-segments.ts";
import { withoutSkipped } from "../../cluster/replica/safe-mode/skip-votes.ts";
import { loadVotes } from "../startup/safe-mode/state-files.ts";
import { withPlaces } from "./new-cluster.ts";

const READ_BYTES = 1024 * 1024;

export interface Survivor {
  readonly identity: GenesisOwner;
  readonly genesis: Genesis;
  /** Includes all entries except `leftOut`, even those not known to be committed. */
  readonly machine: StateMachine;
  readonly leftOut: LogRest | null;
  /** The highest index that the node knew to be committed. */
  readonly commitIndex: Index;
  /** Entries were lost to corruption and have not been fetched again. */
  readonly lacksEntries: boolean;
  readonly salvaged: Salvaged;
  /** The names of some of the keys that `salvaged` counts as lost. The text must not go into a log. */
  readonly lostKeyList: string;
  /** The commands that were not replayed, because they need lost values. */
  readonly omitted: readonly CommandPosition[];
}

export interface DiskParts {
  readonly fileSystem: FileSystem;
  readonly config: NodeConfig;
  readonly logger: Logger;
  readonly segments: OfflineSegments;
}

/** `machine` holds the snapshot, and `entries` follow it. */
interface Disk extends Omit<Survivor, "leftOut" | "salvaged" | "lostKeyList" | "omitted"> {
  readonly entries: readonly Entry[];
  /** The keys that `machine` lacks, because their values in the snapshot are invalid. */
  readonly invalidKeys: readonly InvalidKey[];
}

/**
 * Omits the command at `before` and all later ones. @throws BackupError DIRECTORY, NO_PLACE; StartError, StorageError,
 * AtRestError as at startup
 */
export async function readSurvivor(
  parts: DiskParts,
  before: CommandPosition | null,
  otherDirectories: readonly string[],
): Promise<Survivor> {
  const { entries, invalidKeys, ...disk } = await readDisk(parts);
  for (const dataDir of otherDirectories) await useOtherSurvivor(parts, dataDir, disk.genesis);
  const { machine } = disk;
  const kept = before === null ? entries : entriesBefore(entries, before);
  const omitted = replayReadable(machine, kept, parts.segments, (text) => parts.logger.warn(text));
  if (machine.appliedIndex === 0) {
    throw new BackupError("DIRECTORY", `${parts.config.dataDir} holds a node that has no data yet`);
  }
  const leftOut = before === null ? null : restOfLog(entries, before, machine);
  const lostKeys: { readonly key: Buffer; readonly database: number }[] = [];
  const onLost: OnLost = ({ name, database }) => {
    if (lostKeys.length < LOST_KEYS_NAMED_MAX) lostKeys.push({ key: name, database });
  };
  invalidKeys.forEach(onLost);
  const cold = salvageSegments(machine.keyspace, parts.segments, onLost);
  const salvaged = { ...cold, lostKeys: cold.lostKeys + invalidKeys.length };
  return { ...disk, leftOut, salvaged, lostKeyList: keyList(lostKeys, salvaged.lostKeys), omitted };
}

/**
 * Describes the log from the first command that takes more than `timeoutMs`, or returns null. @throws like
 * `readSurvivor`
 */
export async function readSlowRest(parts: DiskParts, timeoutMs: number): Promise<LogRest | null> {
  const { machine, entries } = await readDisk(parts);
  const place = findSlowCommand(machine, entries, timeoutMs, (text) => parts.logger.warn(text));
  return place === null ? null : restOfLog(entries, place, machine);
}

/** Opens the cold values of another member's data directory. */
async function useOtherSurvivor(
  { fileSystem, logger, segments, ...own }: DiskParts,
  dataDir: string,
  { clusterId }: Genesis,
): Promise<void> {
  const identity = storedIdentity(fileSystem, dataDir);
  if (identity === null || loadGenesis(fileSystem, dataDir, identity)?.clusterId !== clusterId) {
    throw new BackupError("DIRECTORY", `${dataDir} holds no node of the cluster ${clusterId}`);
  }
  const config = { ...own.config, dataDir };
  await withPlaces(
    { fileSystem, config, logger },
    { nodeId: identity.id, clusterId },
    ({ cold }) => {
      segments.addOtherFiles(ColdFiles.open(fileSystem, { ...cold, keepsUnfinished: true }));
    },
  );
}

async function readDisk({ fileSystem, config, logger, segments }: DiskParts): Promise<Disk> {
  const { dataDir } = config;
  const identity = storedIdentity(fileSystem, dataDir);
  const genesis = identity === null ? null : loadGenesis(fileSystem, dataDir, identity);
  if (identity === null || genesis === null) {
    throw new BackupError("DIRECTORY", `${dataDir} holds no node of a cluster (setting dir)`);
  }
  const { clusterId } = genesis;
  const owner = { nodeId: identity.id, clusterId };
  return withPlaces({ fileSystem, config, logger }, owner, async (places) => {
    const store = await FileSnapshotStore.open(places.snapshots);
    const snapshot = store.latest();
    const after = { index: snapshot?.index ?? 0, term: snapshot?.term ?? 0 };
    const { log, recovered } = SegmentedLog.open(fileSystem, { ...places.log, after });
    log.close();
    const { members } = genesis;
    segments.useNodeFiles(ColdFiles.open(fileSystem, { ...places.cold, keepsUnfinished: true }));
    const machine = emptyState(clusterId, initialConfiguration(genesis), members, segments);
    const invalidKeys: InvalidKey[] = [];
    if (snapshot !== null)
      await loadState(machine, snapshot, bodyOf(store, snapshot), (key) => invalidKeys.push(key));
    const votes = loadVotes({ fileSystem, dataDir, clusterId });
    const entries = recovered.entries
      .filter(({ index }) => index > after.index)
      .map((entry) => withoutSkipped(entry, votes));
    const commitIndex = Math.max(after.index, recovered.hardState?.commit ?? 0);
    const lacksEntries = (openRepair(fileSystem, places)?.floor ?? null) !== null;
    return { identity, genesis, machine, entries, invalidKeys, commitIndex, lacksEntries };
  });
}

async function* bodyOf(store: SnapshotStore, meta: SnapshotMeta): AsyncGenerator<Buffer> {
  for (let offsetBytes = 0; offsetBytes < meta.sizeBytes; offsetBytes += READ_BYTES) {
    yield await new Promise<Buffer>((resolve, reject) => {
      store.read(meta, { offsetBytes, lengthBytes: READ_BYTES }, (error, bytes) => {
        if (error === null) resolve(Buffer.from(bytes));
        else reject(error);
      });
    });
  }
}
