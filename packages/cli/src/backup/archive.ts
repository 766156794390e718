/** One cluster's backups and archived logs in a folder, by Raft group. An unsharded cluster has one group, and a sharded one has one per shard. */
import {
  BackupError,
  consistentEnds,
  foundedState,
  loadBackup,
  LoggedMoves,
  readPart,
  timeOf,
  type BackupHeader,
  type Entry,
  type OfflineSegments,
  type OpenBackup,
  type StateMachine,
} from "@ferrite/node/backup";
import { nullOnFailure } from "../errors.ts";
import {
  endName,
  namedBackups,
  namedParts,
  siblingName,
  type GroupName,
  type NamedPart,
} from "./backup-names.ts";
import type { BackupStore, StoredFile } from "./backup-store.ts";
import type { Losses } from "./losses.ts";
import {
  headerOf,
  openStored,
  segmentFolderOf,
  storedHeader,
  type ArchiveSecrets,
  type KnownPart,
} from "./stored-backup.ts";

export interface Loading {
  readonly segments: OfflineSegments | null;
  readonly losses: Losses;
}

/** A state from which a group's log can be replayed. */
export interface Base {
  readonly index: number;
  load(loading: Loading & { readonly segments: OfflineSegments }): Promise<StateMachine>;
}

export interface StoredBase extends Base {
  /** The time of its newest write. */
  readonly timeMs: number;
}

/** The file of one group in a backup. */
export interface GroupFile {
  readonly name: string;
  readonly header: BackupHeader;
}

/** Loads one file. @throws CliError, BackupError */
export async function loadFile(
  { backup, file }: { readonly backup: OpenBackup; readonly file: KnownPart["file"] },
  secrets: ArchiveSecrets,
  { segments, losses }: Loading,
): Promise<StateMachine> {
  const { header } = backup;
  const { onLost, onInvalid, onProblem } = losses;
  const folder = segmentFolderOf({ header, file });
  const loading = { folder, segments, onLost, onInvalid, onProblem };
  return await loadBackup(backup, await secrets.of(backup), loading);
}

export function groupOf({ shard, clusterId }: BackupHeader): GroupName {
  return { shardId: shard?.id ?? 0, group: clusterId.slice(0, 8) };
}

/** The files of the backup that has the file `name`, in the order of their shards. @throws CliError, BackupError */
export async function filesOfSet(store: BackupStore, name: string): Promise<readonly GroupFile[]> {
  const header = await storedHeader(store, name);
  const files: GroupFile[] = [];
  for (const id of header.shard?.ids ?? [0]) {
    const sibling = id === (header.shard?.id ?? 0) ? null : siblingName(name, id);
    files.push(
      sibling === null
        ? { name, header }
        : { name: sibling, header: await storedHeader(store, sibling) },
    );
  }
  return files;
}

export class Archive {
  readonly store: BackupStore;
  /** The first eight characters of the first shard's cluster ID. */
  readonly cluster: string;
  readonly #secrets: ArchiveSecrets;
  readonly #backupNames: readonly string[];
  #parts: ReadonlyMap<string, readonly NamedPart[]>;
  #files: Promise<readonly GroupFile[]> | null = null;

  constructor(
    store: BackupStore,
    files: readonly StoredFile[],
    cluster: string,
    secrets: ArchiveSecrets,
  ) {
    this.store = store;
    this.cluster = cluster;
    this.#secrets = secrets;
    const sets = new Set(
      namedBackups(files).flatMap((set) => (set.cluster === cluster ? set.name : [])),
    );
    this.#backupNames = files
      .map(({ name }) => name)
      .filter((name) => sets.has(siblingName(name, 0) ?? name))
      .toSorted();
    this.#parts = Map.groupBy(namedParts(files, cluster), ({ group }) => group);
  }

  /** Finds the parts that a running archiver has added. @throws CliError */
  async listNewParts(): Promise<void> {
    const parts = namedParts(await this.store.list(), this.cluster);
    this.#parts = Map.groupBy(parts, ({ group }) => group);
  }

  /** The groups that have an archived log. */
  get loggedGroups(): readonly GroupName[] {
    return Array.from(this.#parts.values(), ([{ shardId, group }]) => ({ shardId, group }));
  }

  /** The groups that have a backup or an archived log. @throws CliError, BackupError */
  async groups(): Promise<readonly GroupName[]> {
    const all = [
      ...(await this.#allFiles()).map(({ header }) => groupOf(header)),
      ...this.loggedGroups,
    ];
    return [...new Map(all.map((name) => [name.group, name])).values()];
  }

  /** Oldest first. @throws CliError, BackupError */
  async basesOf(group: string): Promise<readonly StoredBase[]> {
    const files = (await this.#allFiles()).filter(({ header }) => groupOf(header).group === group);
    const founding = await this.foundingOf(group);
    const stored = files.map(({ name, header: { index, timeMs } }): StoredBase => {
      const { store } = this;
      const load = async (loading: Loading): Promise<StateMachine> =>
        loadFile(
          { backup: await openStored(store, name), file: { store, name } },
          this.#secrets,
          loading,
        );
      return { index, timeMs, load };
    });
    return [
      ...(founding === null ? [] : [founding]),
      ...stored.toSorted((a, b) => a.index - b.index),
    ];
  }

  /** The empty state, if the group's log is archived from its first entry on. `foundedMs` is the time of its first write. */
  async foundingOf(group: string): Promise<(StoredBase & { readonly foundedMs: number }) | null> {
    const part = this.#parts.get(group)?.[0];
    if (part?.first !== 1) return null;
    const { clusterId, founders, firstTimeMs } = await storedHeader(this.store, part.name);
    if (founders === undefined) return null;
    const load: Base["load"] = ({ segments }) =>
      Promise.resolve(foundedState(clusterId, founders, segments));
    return { index: 0, timeMs: -Infinity, foundedMs: firstTimeMs, load };
  }

  /** The first index after `after` that the archive has, or null at its end. */
  nextIndex(group: string, after: number): number | null {
    const part = this.#partAfter(group, after);
    return part === undefined ? null : Math.max(part.first, after + 1);
  }

  /** The entries of one part that directly follow `after`. Null at a gap and at the end. @throws CliError, BackupError */
  async entriesAfter(group: string, after: number): Promise<readonly Entry[] | null> {
    const named = this.#partAfter(group, after);
    if (named === undefined || named.first > after + 1) return null;
    const part = await openStored(this.store, named.name);
    const entries = await readPart(part, await this.#secrets.of(part), group);
    if (entries[0]?.index === named.first && entries.at(-1)!.index === named.last)
      return entries.slice(after + 1 - named.first);
    throw new BackupError("DAMAGED", `${part.name} has other entries than its name says`);
  }

  /** Up to which time the group is known to have no entry after `index`. Only the shards of a sharded cluster record that. */
  async quietUntilMs(name: GroupName, index: number): Promise<number> {
    const file = endName(this.cluster, name);
    const end = await openStored(this.store, file).catch(nullOnFailure("notFound"));
    if (end === null) return 0;
    await readPart(end, await this.#secrets.of(end), name.group);
    return end.header.index <= index ? end.header.timeMs : 0;
  }

  /**
   * The last index of the group's log that fits the other shards' logs, if all are replayed from the backup `set` up to
   * `timeMs`. See `consistentEnds`. @throws CliError, BackupError
   */
  async consistentEnd(group: string, set: readonly GroupFile[], timeMs: number): Promise<number> {
    const groups = this.loggedGroups;
    if (set.length === 1 && groups.every(({ shardId }) => shardId === 0)) return Infinity;
    const logs: LoggedMoves[] = [];
    for (const each of groups) {
      const start = set.find(({ header }) => groupOf(header).group === each.group);
      logs.push(await this.#movesOf(each.group, start?.header.index ?? 0, timeMs));
    }
    return consistentEnds(logs)[groups.findIndex((each) => each.group === group)] ?? Infinity;
  }

  async #movesOf(group: string, start: number, timeMs: number): Promise<LoggedMoves> {
    const moves = new LoggedMoves();
    let entries = await this.entriesAfter(group, start);
    for (; entries !== null; entries = await this.entriesAfter(group, entries.at(-1)!.index)) {
      for (const entry of entries) {
        if ((timeOf(entry) ?? 0) > timeMs) return moves;
        moves.add(entry);
      }
    }
    return moves;
  }

  #partAfter(group: string, after: number): NamedPart | undefined {
    return this.#parts.get(group)?.find(({ last }) => last > after);
  }

  #allFiles(): Promise<readonly GroupFile[]> {
    this.#files ??= this.#readHeaders();
    return this.#files;
  }

  /** A corrupt backup is left out, because the log leads from an earlier one to the same state. */
  async #readHeaders(): Promise<readonly GroupFile[]> {
    const files: GroupFile[] = [];
    for (const name of this.#backupNames) {
      const header = await headerOf(this.store, name);
      if (header !== null) files.push({ name, header });
    }
    return files;
  }
}
