/** Reads the snapshot and log of a stopped node and combines them as startup does. */
import { promisify } from "node:util";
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
import type { LostKey, OnLost } from "../export/lost-values.ts";
import { emptyState, loadState, replayListener, type Warn } from "./loaded-state.ts";
import { salvageSegments, type Salvaged } from "./salvage.ts";
import type { OfflineSegments } from "./offline-segments.ts";
import { withoutSkipped } from "../../cluster/replica/safe-mode/skip-votes.ts";
import { loadVotes } from "../startup/safe-mode/state-files.ts";
import { withPlaces } from "./new-cluster.ts";
import type { CommandPosition } from "../../cluster/replica/safe-mode/command-position.ts";
import {
  withoutCommand,
  describeCommand,
  openCommands,
  type LogRest,
} from "../../cluster/replica/safe-mode/logged-command.ts";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import { isSpill, BatchReader, withFirstRecords } from "../../engine/state-machine/batch.ts";
import { NeededValues } from "../../engine/state-machine/needed-values.ts";
import { createContext, Script } from "node:vm";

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
  /** The first ranges that are lost of keys that remain. */
  readonly lostParts: readonly LostKey[];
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
interface Disk extends Omit<
  Survivor,
  "leftOut" | "salvaged" | "lostKeyList" | "lostParts" | "omitted"
> {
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
  const lostParts: LostKey[] = [];
  const onLost: OnLost = (lost) => {
    const { name, database, range } = lost;
    if (range !== undefined && lostParts.length < LOST_KEYS_NAMED_MAX) lostParts.push(lost);
    const isNamed = lostKeys.some((other) => other.database === database && other.key.equals(name));
    if (!isNamed && lostKeys.length < LOST_KEYS_NAMED_MAX) lostKeys.push({ key: name, database });
  };
  invalidKeys.forEach(onLost);
  const cold = salvageSegments(machine.keyspace, parts.segments, onLost);
  const salvaged = { ...cold, lostKeys: cold.lostKeys + invalidKeys.length };
  return {
    ...disk,
    leftOut,
    salvaged,
    lostParts,
    lostKeyList: keyList(lostKeys, salvaged.lostKeys),
    omitted,
  };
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
      await loadState(machine, snapshot, bodyOf(store, snapshot), {
        onInvalid: (key) => invalidKeys.push(key),
      });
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
  const read = promisify(store.read.bind(store));
  for (let offsetBytes = 0; offsetBytes < meta.sizeBytes; offsetBytes += READ_BYTES) {
    yield Buffer.from(await read(meta, { offsetBytes, lengthBytes: READ_BYTES }));
  }
}

// Replays a survivor's log: up to a given command, up to one that runs too long, or without those whose cold values are lost.

export type { CommandPosition, LogRest };

/** @throws BackupError NO_PLACE */
export function entriesBefore(entries: readonly Entry[], place: CommandPosition): readonly Entry[] {
  const entry = entryAt(entries, place);
  const before = entries.filter(({ index }) => index < place.index);
  if (place.command === 1) return before;
  return [...before, { ...entry, data: withFirstRecords(entry.data, place.command - 1) }];
}

/** The machine must have the user table at that position. @throws BackupError NO_PLACE */
export function restOfLog(
  entries: readonly Entry[],
  place: CommandPosition,
  machine: Pick<StateMachine, "users" | "table">,
): LogRest {
  return describeCommand(entryAt(entries, place), place.command, entries, machine);
}

function entryAt(entries: readonly Entry[], { index, command }: CommandPosition): Entry {
  const entry = entries.find((each) => each.index === index);
  if (entry === undefined) {
    const held =
      entries.length === 0
        ? "no entries"
        : `entries ${entries[0].index} to ${entries.at(-1)!.index}`;
    throw new BackupError(
      "NO_PLACE",
      `after its snapshot, this data directory has ${held}, not ${index}`,
    );
  }
  const reader = new BatchReader();
  const count = openCommands(reader, entry) ? reader.count : 0;
  if (command <= count) return entry;
  throw new BackupError("NO_PLACE", `entry ${index} has no command ${command}: it has ${count}`);
}

/**
 * Each `vm` timeout starts a thread, so commands do not get one each. All commands that start within one time slice of
 * this length share a timeout of `timeoutMs` plus the slice.
 */
const TURN_MS = 50;

/**
 * Applies `entries` up to the first command that takes more than `timeoutMs`, and returns its position or null. That
 * command is aborted midway. Afterwards this process must apply nothing more, and only the users of `machine` are
 * valid.
 */
export function findSlowCommand(
  machine: StateMachine,
  entries: readonly Entry[],
  timeoutMs: number,
  warn: Warn,
): CommandPosition | null {
  const reader = new BatchReader();
  let at = 0;
  /** The number of finished commands in `entries[at]`. */
  let ran = 0;
  /**
   * The position to report. It stays on the last command of a time slice, because the timeout may fire just after that
   * command ends.
   */
  const running = { index: 0, command: 0 };
  let turnEndMs = 0;
  const throttle = {
    isOver(): boolean {
      ran += 1;
      if (performance.now() > turnEndMs) return true;
      running.command += 1;
      return false;
    },
  };
  const step = (): void => {
    running.index = entries[at].index;
    running.command = ran + 1;
    machine.apply(entries[at], replayListener(entries[at], warn), throttle);
    if (machine.isWithinEntry) return;
    at += 1;
    ran = 0;
  };
  const hasCommands = (): boolean => at < entries.length && openCommands(reader, entries[at]);
  const turn = (): void => {
    turnEndMs = performance.now() + TURN_MS;
    do step();
    while (hasCommands() && performance.now() <= turnEndMs);
  };
  const watched = new Script("turn()");
  const context = createContext({ turn });
  while (at < entries.length) {
    // Entries without client commands do bounded work and have no command position to report.
    try {
      if (hasCommands()) watched.runInContext(context, { timeout: timeoutMs + TURN_MS });
      else step();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ERR_SCRIPT_EXECUTION_TIMEOUT") return running;
      throw error;
    }
  }
  return null;
}

/** Returns the positions of the omitted commands. @throws ReplicaError if a script in a log below feature level 12 reads a lost value without declaring its key */
export function replayReadable(
  machine: StateMachine,
  entries: readonly Entry[],
  segments: OfflineSegments,
  warn: Warn,
): readonly CommandPosition[] {
  const table = createCommandTable();
  const omitted: CommandPosition[] = [];
  for (let entry of entries) {
    if (machine.keyspace.cold.segments.sealed.size > 0) {
      const needed = new NeededValues(machine, table);
      needed.addEntry(entry);
      for (const command of new Set(
        needed.records.filter((_, at) => !segments.isReadable(needed.places[at])),
      )) {
        // A lost value that compaction would have moved is reported with its key.
        if (!isSpill(entry.data)) omitted.push({ index: entry.index, command });
        entry = withoutCommand(entry, command);
      }
    }
    while (entry.index > machine.appliedIndex) {
      machine.apply(entry, { ...replayListener(entry, warn), awaitsValues: true });
      if (machine.awaited === null) break;
      if (!machine.awaited.isUndone) throw machine.awaited.cause;
      omitted.push({ index: entry.index, command: machine.awaited.command });
      entry = withoutCommand(entry, machine.awaited.command);
    }
  }
  return omitted;
}
