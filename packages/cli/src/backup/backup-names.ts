/**
 * Generated names of backups. They sort by time and contain the cluster ID and log index. All files of a sharded
 * cluster's backup are named after the first shard's, which is written last and deleted first, so its presence means a
 * complete set.
 */
import type { StoredFile } from "./backup-store.ts";

const NAME = /^ferrite-([0-9a-f]{8})-(\d{8}T\d{6}Z)-(\d+)(?:\.shard-0)?\.backup$/;
const SHARD_ENDING = /\.shard-\d+\.backup$/;

export interface NamedBackup extends StoredFile {
  /** The first eight characters of the cluster ID. */
  readonly cluster: string;
  readonly index: number;
  /** Unix ms, in whole seconds. */
  readonly timeMs: number;
}

export function backupName(
  clusterId: string,
  index: number,
  nowMs: number,
  shardId?: number,
): string {
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const shard = shardId === undefined ? "" : `.shard-${shardId}`;
  return `ferrite-${clusterId.slice(0, 8)}-${time}-${index}${shard}.backup`;
}

/** The name of another shard's file in the same set. Null if `name` is not that of a shard's file. */
export function siblingName(name: string, shardId: number): string | null {
  return SHARD_ENDING.test(name) ? name.replace(SHARD_ENDING, `.shard-${shardId}.backup`) : null;
}

/** The files with generated backup names, oldest first. Other files are ignored. */
export function namedBackups(files: readonly StoredFile[]): readonly NamedBackup[] {
  return files
    .flatMap((file) => {
      const match = NAME.exec(file.name);
      if (match === null) return [];
      const [, cluster = "", time = "", index] = match;
      const timeMs = Date.parse(time.replace(/(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"));
      return [{ ...file, cluster, index: Number(index), timeMs }];
    })
    .toSorted(byAge);
}

/** Oldest first. Names do not sort correctly within one second, because the index has no fixed width. */
export function byAge(left: NamedBackup, right: NamedBackup): number {
  return left.timeMs - right.timeMs || left.index - right.index;
}
