/** Converts a node's snapshot, or a backup, to an RDB file. */
import {
  openBackup,
  openState,
  readStateKeys,
  totalSegmentBytes,
  type BackupState,
  type OpenBackup,
  type ReadSegment,
  type StateKey,
  skippedKeysNoun,
} from "@ferrite/node/backup";
import { rdbPieces, type WrittenKey, OLDEST_REDIS } from "@ferrite/node/rdb";
import { withCliErrors } from "../backup/backup-problem.ts";
import { readPlace } from "../backup/backup-location.ts";
import { ArchiveSecrets } from "../backup/archive-secrets.ts";
import type { SourceFlags } from "../backup/source-options.ts";
import { BackupSources } from "../backup/backup-source.ts";
import { withHeldParts } from "../backup/held-parts.ts";
import type { Losses } from "../backup/losses.ts";
import { openShardPart, segmentFolderOf } from "../backup/shard-parts.ts";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import { versionText, type RedisVersion } from "./redis-version.ts";

export interface Exported {
  readonly keys: number;
  /** The log index of the snapshot. In a sharded cluster, it is that of the first shard. */
  readonly index: number;
  readonly sizeBytes: number;
  /** The oldest Redis that loads the file. */
  readonly redis: string;
  /** The number of keys that were left out; absent if there are none. */
  readonly leftOut?: number;
  /** The same count by type, as TYPE names it. */
  readonly leftOutTypes?: Readonly<Record<string, number>>;
  /** The number of index definitions, which are never exported; absent when there are none. */
  readonly leftOutSearchIndexes?: number;
}

export interface ExportOptions {
  /** Keys that this version cannot load are left out. Null means the newest version. */
  readonly redis: RedisVersion | null;
  /** Receives the keys whose cold values are unreadable. */
  readonly losses: Losses;
}

/** Writes the file to its destination and resolves with its size. */
export type WriteFile = (pieces: AsyncIterable<Buffer>) => Promise<number>;

/** @throws CliError, or a system error from the destination */
export function exportCluster(
  world: World,
  flags: ConnectionFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const sources = new BackupSources(world, flags);
  return withHeldParts(world, { sources, stale: false }, (parts) => {
    const states = parts.map(({ pieces, readSegment }) => () => ({
      snapshot: pieces,
      readSegment,
    }));
    const totalBytes = parts.reduce(
      (sum, { held, cold }) => sum + held.sizeBytes + totalSegmentBytes(cold?.segments ?? []),
      0,
    );
    const state = { states, index: parts[0].held.index, totalBytes };
    return withCliErrors(() => exportState(world, state, flags, write));
  });
}

/** @throws CliError, or a system error from the destination */
export function exportBackup(
  world: World,
  path: string,
  flags: SourceFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  return withCliErrors(async () => {
    const { name, pieces, file } = await readPlace(world, path, flags);
    const backup = await openBackup(name, pieces);
    const { header } = backup;
    const secrets = new ArchiveSecrets(world, flags);
    const { index, sizeBytes, shard } = header;
    const stateOf = async (part: OpenBackup): Promise<BackupState> =>
      openState(
        part,
        await secrets.of(part),
        segmentFolderOf({ header: part.header, file }),
        flags.losses.onProblem,
      );
    if (shard === undefined) {
      const state = await stateOf(backup);
      const totalBytes = sizeBytes + (header.cold?.sizeBytes ?? 0);
      return exportState(world, { states: [() => state], index, totalBytes }, flags, write);
    }
    await backup.close();
    const states = shard.ids.map((id) => () => openShardPart({ header, file }, id).then(stateOf));
    return exportState(world, { states, index, totalBytes: null }, flags, write);
  });
}

interface State {
  /** Opens one snapshot, or one of each shard. */
  readonly states: readonly (() => BackupState | Promise<BackupState>)[];
  readonly index: number;
  readonly totalBytes: number | null;
}

async function exportState(
  world: World,
  { states, index, totalBytes }: State,
  { redis, losses }: ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const line = new ProgressLine(world.screens.notices);
  let doneBytes = 0;
  const choice = new KeyChoice(redis);
  const show = (progress = ""): void =>
    line.show(() => ({ doneBytes, totalBytes, note: `${choice.keys} keys${progress}` }));
  const read = async function* (pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const piece of pieces) {
      doneBytes += piece.length;
      show();
      yield piece;
    }
  };
  let leftOutSearchIndexes = 0;
  const reading = {
    onSearchIndexes: (count: number) => (leftOutSearchIndexes = count),
    onLost: losses.onLost,
    redisMax: redis ?? Infinity,
    onProgress: (elements: number, noun: string) => show(`, ${elements} elements of a ${noun}`),
  };
  const choose = async function* (): AsyncGenerator<WrittenKey> {
    for (const open of states) {
      const state = await open();
      const readSegment: ReadSegment = (segment, startBytes) => {
        doneBytes += segment.sizeBytes;
        show();
        return state.readSegment(segment, startBytes);
      };
      const keys = readStateKeys(read(state.snapshot), { ...reading, readSegment });
      for await (const key of keys) if (choice.takes(key)) yield key;
    }
  };
  const seconds = Math.floor(Date.now() / 1000);
  const facts = new Map([
    ["ferrite-ver", world.version],
    ["ferrite-index", String(index)],
    ["ctime", String(seconds)],
  ]);
  try {
    const sizeBytes = await write(rdbPieces(choose(), facts));
    const { keys, since, leftOut: leftOutTypes } = choice;
    const leftOut = Object.values(leftOutTypes).reduce((sum, count) => sum + count, 0);
    const missing = leftOut === 0 ? {} : { leftOut, leftOutTypes };
    const indexes = leftOutSearchIndexes === 0 ? {} : { leftOutSearchIndexes };
    return { keys, index, sizeBytes, redis: versionText(since), ...missing, ...indexes };
  } finally {
    line.clear();
  }
}

/** Decides which keys are exported, and counts them for the report. */
class KeyChoice {
  keys = 0;
  /** The oldest Redis that can load all accepted keys. */
  since: RedisVersion = OLDEST_REDIS;
  /** The number of skipped keys by type. */
  readonly leftOut: Record<string, number> = {};
  readonly #redisMax: RedisVersion;

  constructor(redisMax: RedisVersion | null) {
    this.#redisMax = redisMax ?? Infinity;
  }

  takes({ type, redisSince }: StateKey): boolean {
    if (redisSince === null || redisSince > this.#redisMax) {
      this.leftOut[type] = (this.leftOut[type] ?? 0) + 1;
      return false;
    }
    this.since = Math.max(this.since, redisSince);
    this.keys++;
    return true;
  }
}

/** Formats the counts of skipped keys. */
export function leftOutText(types: Readonly<Record<string, number>>): string {
  return Object.entries(types)
    .map(([type, count]) => `${count} ${skippedKeysNoun(type, count)}`)
    .toSorted()
    .join(", ");
}
