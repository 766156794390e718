/** Reads a backup from a node and writes it where it is wanted. */
import {
  readStateFacts,
  writeBackup,
  type BackupFacts,
  type StateFacts,
} from "@ferrite/node/backup";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import { backupName, namedBackups } from "./backup-names.ts";
import type { BackupPlace } from "./backup-place.ts";
import type { BackupSources } from "./backup-source.ts";
import { readHeldBackup, reportStored, withHeldBackup, type HeldBackup } from "./held-backup.ts";
import { namedParts } from "./log-names.ts";
import { outdatedBackups, type Retention } from "./retention.ts";

/** A snapshot of all data has to be written before there is an answer. */
export const HOLD_TIMEOUT_MS = 3_600_000;

export interface BackupRequest {
  readonly sources: BackupSources;
  readonly place: BackupPlace;
  readonly secret: string | null;
  /** What the node has that is asked, also when nobody leads. */
  readonly stale: boolean;
  /** Which of the cluster's backups stay in the folder; null: all. */
  readonly retention: Retention | null;
}

export interface TakenBackup {
  /** Null: standard output. */
  readonly path: string | null;
  readonly facts: BackupFacts;
  readonly sizeBytes: number;
  readonly isEncrypted: boolean;
  /** Older ones that were removed. */
  readonly removed: readonly string[];
}

/** @throws CliError, or a system error of the place */
export async function takeBackup(world: World, request: BackupRequest): Promise<TakenBackup> {
  const source = await request.sources.choose(request.stale);
  const patient = { ...source, timeout: HOLD_TIMEOUT_MS };
  return await withSession(
    world,
    patient,
    (session) =>
      withHeldBackup(session, request.stale, (held) => readFrom(session, world, request, held)),
    { encoding: "latin1" },
  );
}

async function readFrom(
  session: NodeSession,
  world: World,
  request: BackupRequest,
  held: HeldBackup,
): Promise<TakenBackup> {
  const { place, secret, retention } = request;
  const progress = new ProgressLine(world.screens.notices);
  try {
    const { facts, pieces } = await withFacts(held, readHeldBackup(session, held), world.version);
    const note = `${facts.keys} keys`;
    let doneBytes = 0;
    const counted = mapPieces(pieces, (piece) => {
      doneBytes += piece.length;
      progress.show(() => ({ doneBytes, totalBytes: held.sizeBytes, note }));
    });
    const bytes = writeBackup(facts, { pieces: counted, secret });
    const written = await write(world, place, { bytes, held });
    const removed =
      retention === null || place.kind === "stream"
        ? []
        : await removeOutdated(place, held, retention);
    if (place.kind === "store" && !request.stale) await reportStored(world, session, held.name);
    return { ...written, facts, isEncrypted: secret !== null, removed };
  } finally {
    progress.clear();
  }
}

async function write(
  world: World,
  place: BackupPlace,
  { bytes, held }: { readonly bytes: AsyncIterable<Buffer>; readonly held: HeldBackup },
): Promise<Pick<TakenBackup, "path" | "sizeBytes">> {
  if (place.kind === "stream") return { path: null, sizeBytes: await world.writeBytes(bytes) };
  const name = place.name ?? backupName(held.clusterId, held.index, Date.now());
  return {
    path: place.store.pathOf(name),
    sizeBytes: await place.store.write(name, bytes, held.sizeBytes),
  };
}

/** Only now that there is a newer one. The log goes with the last backup on which it stands. */
async function removeOutdated(
  { store }: Extract<BackupPlace, { readonly kind: "store" }>,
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
  const names = [...outdated, ...parts].map(({ name }) => name);
  for (const name of names) await store.remove(name);
  return names;
}

/** What the header says stands in the first bytes of the state: they are read before, and come again. */
async function withFacts(
  held: HeldBackup,
  pieces: AsyncGenerator<Buffer>,
  version: string,
): Promise<{ readonly facts: BackupFacts; readonly pieces: AsyncIterable<Buffer> }> {
  let head: Buffer = Buffer.alloc(0);
  let state: StateFacts | null = null;
  while (state === null) {
    const next = await pieces.next();
    if (next.done === true) throw new CliError("unreachable", "the node sent an incomplete backup");
    head = Buffer.concat([head, next.value]);
    state = readStateFacts(head);
  }
  const { clusterId, node, index, term, sizeBytes, configuration } = held;
  const facts: BackupFacts = {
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
  return { facts, pieces: startingWith(head, pieces) };
}

async function* startingWith(head: Buffer, rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield head;
  yield* rest;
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
