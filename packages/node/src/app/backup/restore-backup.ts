/** Restores a backup, and the archived log after it, as the data directory of a new cluster. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import {
  lockDataDirectory,
  NodeFileSystem,
  decodeEntries,
  KeyspaceError,
  segmentsOf,
  type ColdSegment,
} from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import {
  lossOf,
  partsBySegment,
  refuseLost,
  type ColdPart,
  type OnLost,
} from "../export/lost-values.ts";
import { holdsValue, isIntact, readSegments } from "../export/segment-reading.ts";
import { Spool, spoolingOf } from "../export/spool.ts";
import { readRecords } from "../export/state-head.ts";
import { openState, type SegmentFolder } from "./backup-segments.ts";
import { emptyState, replay, type Warn } from "./loaded-state.ts";
import { writeNewCluster, type NewCluster } from "./new-cluster.ts";
import type { OfflineSegments } from "./offline-segments.ts";
import { EntryKind, type Index, type Entry, type Term } from "@ferrite/raft";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import { BatchReader } from "../../engine/state-machine/batch.ts";

/** Entries that an empty data directory may contain. */
const NOT_OURS: ReadonlySet<string> = new Set(["lost+found", "lock"]);
/** A node writes these while it waits for a cluster, and may be killed before it renames one. They hold no data, so a restore replaces them. */
const OF_WAITING_NODE = /^(?:identity\.json|disk-history\.json|spare-room)(?:(?:\.\d+)?\.tmp)?$/;

export interface RestoreTarget {
  /** `dir` must be empty or absent. */
  readonly config: NodeConfig;
  readonly logger: Logger;
  /** Those that `loadBackup` was given. A state without cold values needs none. */
  readonly segments?: OfflineSegments;
}

export interface ColdLoading {
  /** The backup's segment files. Null for a stream. */
  readonly folder: SegmentFolder | null;
  /** Receives the segments. With null they are only verified, and the state keeps its keys without their values. */
  readonly segments: OfflineSegments | null;
  /** Receives each key whose cold value is corrupt. It stays in the state until `salvageSegments`. Default: throw. */
  readonly onLost?: OnLost;
  /** Receives each key whose value in the snapshot is invalid, and which is therefore not loaded. Default: throw. */
  readonly onInvalid?: OnLost;
  /** Receives the reasons why parts of segments are unreadable. */
  readonly onProblem?: (text: string) => void;
}

/** Reads and verifies the entire backup. @throws BackupError, ReplicaError, KeyspaceError */
export async function loadBackup(
  backup: OpenBackup,
  secret: string | null,
  { folder, segments, onLost = refuseLost, onInvalid, onProblem }: ColdLoading = {
    folder: null,
    segments: null,
  },
): Promise<StateMachine> {
  const { header } = backup;
  const { snapshot, readSegment } = await openState(backup, secret, folder, onProblem);
  using spool = new Spool(tmpdir());
  const machine = emptyState(header.clusterId, header.configuration, [], segments ?? spool);
  const { keyspace } = machine;
  const records = keyspace.restore({
    onInvalid,
    ...(segments === null && { emptiesValues: true, ...spoolingOf(keyspace) }),
  });
  let stored: readonly ColdSegment[] = [];
  await readRecords(snapshot, records, (state) => {
    machine.restoreHeader(state, header);
    stored = segmentsOf(state.cold);
  });
  let parts: ReadonlyMap<number, readonly ColdPart[]> | null = null;
  for await (const { segment, bytes } of readSegments(stored, readSegment)) {
    // No key of the snapshot may use the segment any longer.
    if (keyspace.cold.segments.sealed.has(segment.id)) segments?.sealed(segment, bytes);
    if (isIntact(segment, bytes)) continue;
    parts ??= partsBySegment(
      keyspace,
      stored.map(({ id }) => id),
    );
    for (const { ref, place, leaf } of parts.get(segment.id)!) {
      if (!holdsValue(bytes, place)) onLost(lossOf(keyspace, ref, leaf));
    }
  }
  return machine;
}

/** @throws BackupError DIRECTORY if it is not empty */
export function checkEmpty(dataDirectory: string, segments?: OfflineSegments): void {
  const fileSystem = new NodeFileSystem();
  if (!fileSystem.exists(dataDirectory)) return;
  const own = basename(segments?.directory ?? "");
  const found = fileSystem
    .list(dataDirectory)
    .filter((name) => !NOT_OURS.has(name) && !OF_WAITING_NODE.test(name) && name !== own);
  if (found.length === 0) return;
  throw new BackupError(
    "DIRECTORY",
    `${dataDirectory} is not empty: restore a backup into an empty directory (dir)`,
  );
}

/** Writes the data directory, and leaves it empty on failure. @throws BackupError DIRECTORY, StorageError, AtRestError */
export async function createCluster(
  machine: StateMachine,
  { config, logger, segments }: RestoreTarget,
): Promise<NewCluster> {
  const fileSystem = new NodeFileSystem();
  const { dataDir } = config;
  checkEmpty(dataDir, segments);
  const lock = lockDataDirectory(dataDir);
  try {
    // No node may start on an unfinished restore, and none does without `identity.json`.
    for (const name of fileSystem.list(dataDir)) {
      if (OF_WAITING_NODE.test(name)) rmSync(`${dataDir}/${name}`);
    }
    fileSystem.syncDirectory(dataDir);
    return await writeNewCluster(machine, { fileSystem, config, formerIds: [], logger, segments });
  } catch (error) {
    for (const name of fileSystem.list(dataDir)) {
      if (!NOT_OURS.has(name)) rmSync(`${dataDir}/${name}`, { recursive: true, force: true });
    }
    throw error;
  } finally {
    lock.release();
  }
}

// Point-in-time recovery: replays the archived log on a restored state, up to a time or an index.

/** If both fields are null, the entire archive is replayed. */
export interface RestorePoint {
  /** The last entry to apply. */
  readonly index: Index | null;
  /** Later writes are omitted. In Unix ms. */
  readonly timeMs: number | null;
}

interface ReplayOptions {
  readonly secret: string | null;
  readonly clusterId: string;
  readonly to: RestorePoint;
  readonly warn?: Warn;
}

/**
 * Applies one archived part. Returns true if the restore point was reached. @throws BackupError FOREIGN, or NOT_REACHED
 * if entries are missing before this part
 */
export async function replayPart(
  machine: StateMachine,
  part: OpenBackup,
  { secret, clusterId, to, warn = (text) => process.emitWarning(text) }: ReplayOptions,
): Promise<boolean> {
  const { header, name } = part;
  if (header.kind !== "log" || header.clusterId !== clusterId) {
    throw new BackupError("FOREIGN", `${name} is not a part of the log of cluster ${clusterId}`);
  }
  if (header.firstIndex > machine.appliedIndex + 1) {
    throw new BackupError(
      "NOT_REACHED",
      `the archive lacks entries ${machine.appliedIndex + 1} to ${header.firstIndex - 1}: it ` +
        `reaches index ${machine.appliedIndex}, ${new Date(machine.timeMs).toISOString()}, which ` +
        `--to-index ${machine.appliedIndex} restores`,
    );
  }
  const pieces = await Array.fromAsync(part.body(secret));
  for (const entry of entriesOf(Buffer.concat(pieces), header.firstIndex, name)) {
    if (to.index !== null && entry.index > to.index) return true;
    if (to.timeMs !== null && (timeOf(entry) ?? 0) > to.timeMs) return true;
    try {
      replay(machine, [entry], warn);
    } catch (error) {
      const cause = error instanceof ReplicaError ? error.cause : error;
      if (!(cause instanceof KeyspaceError) || cause.code !== "COLD_UNREADABLE") throw error;
      const text =
        `entry ${entry.index} of the archive cannot be replayed, because ${cause.message}: use ` +
        `--to-index ${entry.index - 1}, or name an older backup and the --to-index to reach`;
      throw new BackupError("NOT_REACHED", text, { cause: error });
    }
  }
  return to.index !== null && machine.appliedIndex >= to.index;
}

export interface LogPartFacts {
  readonly count: number;
  readonly lastTerm: Term;
  /** Unix ms of the oldest and the newest write, or null if the part has none. */
  readonly times: { readonly first: number; readonly last: number } | null;
}

/**
 * Summarizes a part of the committed log, which is archived as a backup of kind "log". `bytes` are the consecutive
 * entries that FERRITE.BACKUP LOG returns. @throws BackupError DAMAGED
 */
export function logPartFacts(bytes: Buffer, firstIndex: Index): LogPartFacts {
  const entries = entriesOf(bytes, firstIndex, "what the node sent");
  const times = entries.map(timeOf).filter((timeMs) => timeMs !== null);
  return {
    count: entries.length,
    lastTerm: entries.at(-1)?.term ?? 0,
    times: times.length === 0 ? null : { first: Math.min(...times), last: Math.max(...times) },
  };
}

/** @throws BackupError DAMAGED */
function entriesOf(bytes: Buffer, firstIndex: Index, name: string): readonly Entry[] {
  const entries = decodeEntries(bytes, firstIndex);
  if (entries !== null) return entries;
  throw new BackupError("DAMAGED", `${name} is corrupt: it does not hold whole entries of a log`);
}

const reader = new BatchReader();

/** The leader's timestamp in the entry, or null if it has none. */
function timeOf({ kind, data }: Entry): number | null {
  return kind === EntryKind.Normal && reader.open(data) ? reader.timeMs : null;
}
