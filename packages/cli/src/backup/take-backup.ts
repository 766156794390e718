/** Reads a backup from a node, or from one node of each shard, and writes it to its destination. */
import { randomUUID } from "node:crypto";
import {
  BackupError,
  totalSegmentBytes,
  holdsValue,
  isIntact,
  openBackup,
  readSegments,
  SnapshotCheck,
  SnapshotStubs,
  writeBackup,
  type BackupFacts,
  type OnLost,
} from "@ferrite/node/backup";
import { CliError, badArgument } from "../errors.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import {
  backupName,
  byAge,
  endName,
  namedBackups,
  siblingName,
  namedParts,
  type NamedBackup,
} from "./backup-names.ts";
import { withCliErrors } from "./backup-problem.ts";
import type { BackupLocation } from "./backup-location.ts";
import { refusePlaintext, type Protection } from "./backup-secret.ts";
import type { BackupStore, StoredFile } from "./backup-store.ts";
import {
  reportStored,
  withHeldParts,
  readHeldBackup,
  type HeldPart,
  type HoldRequest,
} from "./held-backup.ts";
import { Losses } from "./losses.ts";
import { pruneSegments, storeSegments, type AddedSegments } from "./segment-store.ts";
import { crc32 } from "node:zlib";
import { headerOf } from "./stored-backup.ts";

export interface BackupFile {
  /** Null: standard output. */
  readonly path: string | null;
  readonly facts: BackupFacts;
  readonly sizeBytes: number;
  /** Null unless the backup shares segment files with others. */
  readonly added: AddedSegments | null;
}

interface PartWriting extends Pick<Writing, "place" | "secret" | "checksumsOnly"> {
  /** The generated name, which applies if `place` is a folder. */
  readonly name: string;
  readonly facts: BackupFacts;
  readonly onStored: (sizeBytes: number) => void;
  readonly onLost: OnLost;
}

/**
 * Writes and verifies the file of one Raft group. The snapshot is loaded while it is written, so a state that does not load never
 * becomes a file. The file is then read back, and must decode to the same bytes. @throws CliError, BackupError, or a system error
 * from the destination
 */
export async function writePart(
  world: World,
  part: HeldPart,
  writing: PartWriting,
): Promise<BackupFile> {
  const { place, secret, checksumsOnly, onStored, onLost } = writing;
  const { session, held, cold, readSegment } = part;
  const segments = cold?.segments ?? [];
  const stubs = new SnapshotStubs(segments, () => readHeldBackup(session, held));
  const added =
    cold === null || place.kind === "stream" || place.name !== null
      ? null
      : await storeSegments(place.store, {
          ...writing,
          cold,
          readSegment,
          stubsOf: (segment) => stubs.of(segment),
        });
  const inline = added === null ? segments : [];
  const coldFacts = {
    segments: segments.length,
    sizeBytes: totalSegmentBytes(segments),
    isInline: added === null,
  };
  const facts = segments.length === 0 ? writing.facts : { ...writing.facts, cold: coldFacts };
  const outcome = { checksum: 0 };
  const noted = (piece: Buffer): Buffer => {
    outcome.checksum = crc32(piece, outcome.checksum);
    onStored(piece.length);
    return piece;
  };
  const body = async function* (): AsyncGenerator<Buffer> {
    using check = checksumsOnly ? null : new SnapshotCheck(facts);
    for await (const piece of part.pieces) {
      check?.write(piece);
      yield noted(piece);
    }
    check?.end();
    for await (const { segment, bytes } of readSegments(inline, readSegment)) {
      for (const stub of isIntact(segment, bytes) ? [] : await stubs.of(segment)) {
        if (!holdsValue(bytes, stub)) onLost(stub);
      }
      yield noted(bytes);
    }
  };
  const bytes = writeBackup(facts, { pieces: body(), secret });
  if (place.kind === "stream") {
    const sizeBytes = await world.writeBytes(bytes);
    return { path: null, facts, added, sizeBytes };
  }
  const { store } = place;
  const name = place.name ?? writing.name;
  const path = store.pathOf(name);
  const bodyBytes = facts.sizeBytes + totalSegmentBytes(inline);
  const sizeBytes = await store.write(name, bytes, bodyBytes, async (stored) => {
    try {
      await requireContents(path, stored, { facts, secret, checksum: outcome.checksum });
    } catch (error) {
      // A named object has replaced its predecessor, so it stays unless it is known to be corrupt.
      const isRemoved = place.name === null || error instanceof BackupError;
      const note = store.showsUnverified && isRemoved ? await removal(store, name) : "";
      const text = `the new backup cannot be read back: ${(error as Error).message}${note}`;
      throw new CliError("damaged", text, { cause: error });
    }
  });
  return { path, facts, added, sizeBytes };
}

/** @throws BackupError, or the store's error */
async function requireContents(
  path: string,
  stored: AsyncIterable<Buffer>,
  written: Pick<PartWriting, "facts" | "secret"> & { readonly checksum: number },
): Promise<void> {
  const backup = await openBackup(path, stored);
  try {
    let checksum = 0;
    for await (const piece of backup.body(written.secret)) checksum = crc32(piece, checksum);
    if (checksum === written.checksum && backup.header.index === written.facts.index) return;
    throw new BackupError("DAMAGED", `${path} has other contents than were written`);
  } finally {
    await backup.close();
  }
}

/** Returns a note for the error message if the file remains. */
function removal(store: BackupStore, name: string): Promise<string> {
  const note = (error: Error): string =>
    `; delete it, so that no restore uses it (${error.message})`;
  return store.remove(name).then(() => "", note);
}

export interface BackupRequest extends Protection, HoldRequest {
  readonly place: BackupLocation;
  /** Which of the cluster's backups stay in the folder. Null keeps all. */
  readonly retention: Retention | null;
  /** Verify the stored bytes, but do not load the snapshot. */
  readonly checksumsOnly: boolean;
}

export interface TakenBackup {
  /** One file, or one for each shard in their order. */
  readonly files: readonly BackupFile[];
  readonly isEncrypted: boolean;
  readonly losses: Losses;
  /** False if the backup lacks values. It is stored, but replaces no older one. */
  readonly isGood: boolean;
  /** The names of the old files that were removed. */
  readonly removed: readonly string[];
  /** The number of segment files that were removed with them. */
  readonly removedSegments: number;
}

const NOT_COUNTED = "but it does not count as a success and replaces no older backup";

type Writing = BackupRequest & { readonly losses: Losses };
type Removed = Pick<TakenBackup, "removed" | "removedSegments">;

/** @throws CliError, or a system error from the destination */
export function takeBackup(world: World, request: BackupRequest): Promise<TakenBackup> {
  const { place, secret, retention, stale } = request;
  return withHeldParts(world, request, async (parts) => {
    refusePlaintext(
      request,
      parts.some(({ held }) => held.isEncryptedAtRest),
    );
    const losses = new Losses();
    const files = await withCliErrors(() => writeParts(world, { ...request, losses }, parts));
    losses.report(
      world,
      `the backup has all other data, ${NOT_COUNTED}. FERRITE.DROPLOST KEY removes what a key has lost`,
    );
    const isGood = losses.count === 0;
    const removed =
      retention === null || place.kind === "stream" || !isGood
        ? { removed: [], removedSegments: 0 }
        : await removeOutdated(world, place.store, parts, { ...retention, path: files[0].path });
    if (place.kind === "store" && !stale && isGood) {
      for (const { session, held } of parts) await reportStored(world, session, held.name);
    }
    return { files, isEncrypted: secret !== null, losses, isGood, ...removed };
  });
}

async function writeParts(
  world: World,
  { place, secret, checksumsOnly, losses: { onLost } }: Writing,
  parts: readonly HeldPart[],
): Promise<readonly BackupFile[]> {
  const ids = parts.flatMap(({ shard }) => shard?.record.id ?? []);
  if (ids.length > 0 && (place.kind === "stream" || place.name !== null)) {
    throw badArgument(
      "a sharded cluster's backup has one file for each shard: name a folder, with a slash at the end",
    );
  }
  const set = randomUUID();
  const nowMs = Date.now();
  const first = parts[0].held;
  const totalBytes = parts.reduce(
    (sum, { held, cold }) => sum + held.sizeBytes + totalSegmentBytes(cold?.segments ?? []),
    0,
  );
  const note = `${parts.reduce((sum, { state }) => sum + state.keys, 0)} keys`;
  using progress = new ProgressLine(world.screens.notices);
  const files: BackupFile[] = [];
  let doneBytes = 0;
  const onStored = (sizeBytes: number): void => {
    doneBytes += sizeBytes;
    progress.show(() => ({ doneBytes, totalBytes, note }));
  };
  for (const part of parts.toReversed()) {
    const id = part.shard?.record.id;
    const shard = id === undefined ? {} : { shard: { id, set, ids } };
    const facts = { ...factsOf(part, world.version), ...shard };
    const name = backupName(first.clusterId, first.index, nowMs, id);
    const writing = { place, name, facts, secret, checksumsOnly, onStored, onLost };
    files.unshift(await writePart(world, part, writing));
  }
  return files;
}

/** Call only after the new backup at `path` is verified. Also removes the log parts and segments that no remaining backup needs. */
async function removeOutdated(
  world: World,
  store: BackupStore,
  heldParts: readonly HeldPart[],
  { path, ...retention }: Retention & Pick<BackupFile, "path">,
): Promise<Removed> {
  const files = await store.list();
  const cluster = heldParts[0].held.clusterId.slice(0, 8);
  const backups = namedBackups(files).filter((backup) => backup.cluster === cluster);
  // A clock that was set back gives the new backup an old name, and no other backup is known to be good.
  const outdated = outdatedBackups(backups, retention).filter(
    ({ name }) => store.pathOf(name) !== path,
  );
  const kept = backups.filter((backup) => !outdated.includes(backup));
  const parts = await outdatedParts(store, files, kept, heldParts[0]);
  // These include the files of an interrupted backup, but not those of one that began after the newest.
  const otherShards = files.filter((file) => {
    const set = namedBackups([{ ...file, name: siblingName(file.name, 0) ?? "" }]).at(0);
    if (set?.cluster !== cluster || set.name === file.name) return false;
    return kept.every(({ name }) => name !== set.name) && kept.some((one) => byAge(one, set) > 0);
  });
  const removed = [...outdated, ...otherShards, ...parts].map(({ name }) => name);
  const openIds = new Map(heldParts.map(({ held, cold }) => [held.clusterId, cold?.openId]));
  for (const { name } of otherShards) {
    // A shard may have left the cluster, or been restored with a new ID.
    const header = await headerOf(store, name);
    if (header?.cold && !openIds.has(header.clusterId)) openIds.set(header.clusterId, Infinity);
  }
  for (const name of removed) await store.remove(name);
  const remaining = files
    .map(({ name }) => name)
    .filter((name) => name.startsWith(`ferrite-${cluster}-`) && name.endsWith(".backup"))
    .filter((name) => !removed.includes(name));
  let removedSegments = 0;
  for (const [clusterId, openId] of openIds) {
    if (openId === undefined) continue;
    removedSegments += await pruneSegments(store, {
      clusterId,
      openId,
      removed,
      kept: remaining,
      needsSegments: async (name) => {
        const header = await headerOf(store, name);
        return header?.clusterId === clusterId && header.cold?.isInline === false;
      },
      warn: (text) => world.complain(`ferrite: ${text}`),
    });
  }
  return { removed, removedSegments };
}

/** The parts of the logs that end before the oldest of the `kept` backups. */
async function outdatedParts(
  store: BackupStore,
  files: readonly StoredFile[],
  kept: readonly NamedBackup[],
  { held, shard }: HeldPart,
): Promise<readonly StoredFile[]> {
  const cluster = held.clusterId.slice(0, 8);
  const [oldest] = kept.toSorted((one, other) => one.index - other.index);
  const outdated: StoredFile[][] = [];
  for (const [group, parts] of Map.groupBy(namedParts(files, cluster), (part) => part.group)) {
    const { shardId } = parts[0];
    const sibling = shardId === 0 ? null : siblingName(oldest.name, shardId);
    const header = sibling === null ? null : await headerOf(store, sibling);
    if (shardId === 0 || header?.clusterId.startsWith(group) === true) {
      outdated.push(parts.filter(({ last }) => last <= (header ?? oldest).index));
    } else if (
      shard?.record.map.shards.some(({ clusterId }) => clusterId?.startsWith(group)) !== true
    ) {
      // The shard has left the cluster, or has been restored with a new ID.
      const isOver = ((await headerOf(store, parts.at(-1)!.name))?.createdMs ?? 0) < oldest.timeMs;
      if (isOver)
        outdated.push([
          ...parts,
          ...files.filter(({ name }) => name === endName(cluster, parts[0])),
        ]);
    }
  }
  return outdated.flat();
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
    ...(held.isEncryptedAtRest ? { isEncryptedAtRest: true } : {}),
    ...state,
  };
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
