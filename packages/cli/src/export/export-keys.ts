/** Makes an RDB file of the state that a node holds for a backup, or of a backup. */
import { openBackup, readStateKeys } from "@ferrite/node/backup";
import { telling } from "../backup/backup-problem.ts";
import { readPlace } from "../backup/backup-place.ts";
import { ArchiveSecrets } from "../backup/archive-secrets.ts";
import type { ReadingKeyFlags } from "../backup/source-options.ts";
import { chooseSource } from "../backup/backup-source.ts";
import { readHeldBackup, withHeldBackup } from "../backup/held-backup.ts";
import { HOLD_TIMEOUT_MS } from "../backup/take-backup.ts";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import { KeyChoice } from "./key-choice.ts";
import { versionText, type RedisVersion } from "./redis-version.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import { rdbPieces, type WrittenKey } from "@ferrite/node/rdb";

export interface Exported {
  readonly keys: number;
  /** The position of the log at which the keys were so. */
  readonly index: number;
  readonly sizeBytes: number;
  /** The oldest Redis that loads the file. */
  readonly redis: string;
  /** Keys that are not in the file; absent when there are none. */
  readonly leftOut?: number;
  /** The same by what TYPE answers. */
  readonly leftOutTypes?: Readonly<Record<string, number>>;
  /** The number of index definitions, which are never exported; absent when there are none. */
  readonly leftOutSearchIndexes?: number;
}

export interface ExportOptions {
  /** What it does not know is left out. Null: it may be the newest. */
  readonly redis: RedisVersion | null;
}

/** Puts the bytes where they are wanted, and resolves with their number. */
export type WriteFile = (pieces: AsyncIterable<Buffer>) => Promise<number>;

/** @throws CliError, or a system error of the place */
export async function exportCluster(
  world: World,
  flags: ConnectionFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const source = await chooseSource(world, flags, false);
  const patient = { ...source, timeout: HOLD_TIMEOUT_MS };
  return withSession(
    world,
    patient,
    (session) =>
      withHeldBackup(session, false, (held) => {
        const { index, sizeBytes: totalBytes } = held;
        return exportState(
          world,
          { pieces: readHeldBackup(session, held), index, totalBytes },
          flags,
          write,
        );
      }),
    { encoding: "latin1" },
  );
}

/** @throws CliError, or a system error of the place */
export function exportBackup(
  world: World,
  path: string,
  flags: ReadingKeyFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  return telling(async () => {
    const { name, pieces } = await readPlace(world, path);
    const backup = await openBackup(name, pieces);
    const { index, sizeBytes } = backup.header;
    const secret = await new ArchiveSecrets(world, flags).of(backup);
    const state = { pieces: backup.body(secret), index, totalBytes: sizeBytes };
    return exportState(world, state, flags, write);
  });
}

interface State {
  readonly pieces: AsyncIterable<Buffer>;
  readonly index: number;
  readonly totalBytes: number;
}

async function exportState(
  world: World,
  { pieces, index, totalBytes }: State,
  { redis }: ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const line = new ProgressLine(world.screens.notices);
  let doneBytes = 0;
  const choice = new KeyChoice(redis);
  const show = (progress = ""): void =>
    line.show(() => ({ doneBytes, totalBytes, note: `${choice.keys} keys${progress}` }));
  const read = async function* (): AsyncGenerator<Buffer> {
    for await (const piece of pieces) {
      doneBytes += piece.length;
      show();
      yield piece;
    }
  };
  let leftOutSearchIndexes = 0;
  const reading = {
    onSearchIndexes: (count: number) => (leftOutSearchIndexes = count),
    redisMax: redis ?? Infinity,
    onProgress: (elements: number, noun: string) => show(`, ${elements} elements of a ${noun}`),
  };
  const choose = async function* (): AsyncGenerator<WrittenKey> {
    for await (const key of readStateKeys(read(), reading)) if (choice.takes(key)) yield key;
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
