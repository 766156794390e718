/** Reads a backup from a node, or from one node of each shard, and writes it to its destination. */
import { randomUUID } from "node:crypto";
import { writeBackup, type BackupFacts } from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import { backupName, namedBackups, siblingName, type NamedBackup } from "./backup-names.ts";
import type { BackupLocation } from "./backup-location.ts";
import type { BackupSources } from "./backup-source.ts";
import type { BackupStore } from "./backup-store.ts";
import { reportStored, type HeldBackup } from "./held-backup.ts";
import { withHeldParts, type HeldPart } from "./held-parts.ts";
import { namedParts } from "./log-names.ts";

export interface BackupRequest {
  readonly sources: BackupSources;
  readonly place: BackupLocation;
  readonly secret: string | null;
  /** Use the contacted node's local state, even without a leader. */
  readonly stale: boolean;
  /** Which of the cluster's backups stay in the folder. Null keeps all. */
  readonly retention: Retention | null;
}

export interface BackupFile {
  /** Null: standard output. */
  readonly path: string | null;
  readonly facts: BackupFacts;
  readonly sizeBytes: number;
}

export interface TakenBackup {
  /** One file, or one for each shard in their order. */
  readonly files: readonly BackupFile[];
  readonly isEncrypted: boolean;
  /** The names of the old files that were removed. */
  readonly removed: readonly string[];
}

/** @throws CliError, or a system error from the destination */
export function takeBackup(world: World, request: BackupRequest): Promise<TakenBackup> {
  const { place, secret, retention, stale } = request;
  return withHeldParts(world, request, async (parts) => {
    const files = await writeParts(world, request, parts);
    const removed =
      retention === null || place.kind === "stream"
        ? []
        : await removeOutdated(place.store, parts[0].held, retention);
    if (place.kind === "store" && !stale) {
      for (const { session, held } of parts) await reportStored(world, session, held.name);
    }
    return { files, isEncrypted: secret !== null, removed };
  });
}

async function writeParts(
  world: World,
  { place, secret }: BackupRequest,
  parts: readonly HeldPart[],
): Promise<readonly BackupFile[]> {
  const ids = parts.flatMap(({ shard }) => shard?.record.id ?? []);
  if (ids.length > 0 && (place.kind === "stream" || place.name !== null)) {
    throw new CliError(
      "badArgument",
      "a sharded cluster's backup has one file for each shard: name a folder, with a slash at the end",
    );
  }
  const set = randomUUID();
  const nowMs = Date.now();
  const first = parts[0].held;
  const totalBytes = parts.reduce((sum, { held }) => sum + held.sizeBytes, 0);
  const note = `${parts.reduce((sum, { state }) => sum + state.keys, 0)} keys`;
  const progress = new ProgressLine(world.screens.notices);
  const files: BackupFile[] = [];
  let doneBytes = 0;
  try {
    for (const part of parts.toReversed()) {
      const id = part.shard?.record.id;
      const shard = id === undefined ? {} : { shard: { id, set, ids } };
      const facts = { ...factsOf(part, world.version), ...shard };
      const pieces = mapPieces(part.pieces, (piece) => {
        doneBytes += piece.length;
        progress.show(() => ({ doneBytes, totalBytes, note }));
      });
      const bytes = writeBackup(facts, { pieces, secret });
      if (place.kind === "stream") {
        files.unshift({ path: null, facts, sizeBytes: await world.writeBytes(bytes) });
        continue;
      }
      const name = place.name ?? backupName(first.clusterId, first.index, nowMs, id);
      const sizeBytes = await place.store.write(name, bytes, part.held.sizeBytes);
      files.unshift({ path: place.store.pathOf(name), facts, sizeBytes });
    }
    return files;
  } finally {
    progress.clear();
  }
}

/** Call only after a new backup is stored. Also removes the log parts that no remaining backup needs. */
async function removeOutdated(
  store: BackupStore,
  { clusterId }: HeldBackup,
  retention: Retention,
): Promise<readonly string[]> {
  const files = await store.list();
  const cluster = clusterId.slice(0, 8);
  const backups = namedBackups(files).filter((backup) => backup.cluster === cluster);
  const outdated = outdatedBackups(backups, retention);
  const kept = backups.filter((backup) => !outdated.includes(backup));
  const oldest = Math.min(...kept.map(({ index }) => index));
  const parts = namedParts(files, cluster).filter(({ last }) => last <= oldest);
  // These include the files of an interrupted backup, but not those of one that began after the newest.
  const otherShards = files.filter((file) => {
    const set = namedBackups([{ ...file, name: siblingName(file.name, 0) ?? "" }]).at(0);
    if (set?.cluster !== cluster || set.name === file.name) return false;
    return kept.every(({ name }) => name !== set.name) && kept.some(({ name }) => name > set.name);
  });
  const names = [...outdated, ...otherShards, ...parts].map(({ name }) => name);
  for (const name of names) await store.remove(name);
  return names;
}

function factsOf({ held, state }: HeldPart, version: string): BackupFacts {
  const { clusterId, node, index, term, sizeBytes, configuration } = held;
  return {
    kind: "state",
    clusterId,
    node,
    version,
    firstIndex: index,
    index,
    term,
    firstTimeMs: state.timeMs,
    createdMs: Date.now(),
    sizeBytes,
    configuration,
    ...state,
  };
}

async function* mapPieces(
  pieces: AsyncIterable<Buffer>,
  see: (piece: Buffer) => void,
): AsyncGenerator<Buffer> {
  for await (const piece of pieces) {
    see(piece);
    yield piece;
  }
}

export interface Retention {
  readonly keep: number;
  /** The interval of `--every`, or null without a schedule. */
  readonly everyMs: number | null;
}

/** A scheduled backup may be early by this share of the interval, plus one second for the rounding in its name. */
const EARLY_SHARE = 0.1;
const SECOND_MS = 1000;

/**
 * Selects the backups that `--keep` removes from those of one cluster, oldest first. It keeps the newest `keep`, and
 * the newest `keep - 1` that were on schedule. Extra backups are taken at each start and at gaps in the log, and one
 * bad hour of those must not displace the backups of earlier days.
 */
export function outdatedBackups(
  backups: readonly NamedBackup[],
  { keep, everyMs }: Retention,
): readonly NamedBackup[] {
  const apartMsMin = everyMs === null ? 0 : everyMs * (1 - EARLY_SHARE) - SECOND_MS;
  const onTime: NamedBackup[] = [];
  for (const backup of backups) {
    const isEarly = backup.timeMs - (onTime.at(-1)?.timeMs ?? -Infinity) < apartMsMin;
    if (!isEarly) onTime.push(backup);
  }
  const kept = new Set([...backups.slice(-keep), ...onTime.toReversed().slice(0, keep - 1)]);
  return backups.filter((backup) => !kept.has(backup));
}
