/**
 * `ferrite backup --archive`: stores the log of a running cluster next to its backups, for point-in-time recovery. It
 * follows one node and fails over to another, which is safe because the committed log is the same on all nodes.
 */
import { Readable } from "node:stream";
import { isEncryptedWith, logPartFacts, writeBackup, type BackupFacts } from "@ferrite/node/backup";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { CliError, badArgument } from "../errors.ts";
import { readFields, Fields } from "../connection/resp-value.ts";
import type { World } from "../world.ts";
import { succeeds, type ArchiveBackups, type Pause } from "./backup-schedule.ts";
import { refusePlaintext, type Protection } from "./backup-secret.ts";
import type { BackupSources } from "./backup-source.ts";
import type { BackupStore, StoredFile } from "./backup-store.ts";
import { releaseBackup, reportStored } from "./held-backup.ts";
import { partName, namedParts, namedBackups, type NamedPart } from "./backup-names.ts";
import { storedHeader } from "./stored-backup.ts";

/** A part is written at this size even before the interval has passed. */
const PART_BYTES: number = 16 * 1024 * 1024;
/** Short, because the node keeps entries in memory only briefly. */
const POLL_MS = 500;
/** After a reply of this size, more entries are probably waiting. */
const BEHIND_BYTES: number = 1024 * 1024;
/** While there are no new entries, the archiver reports at this interval that it is up to date. */
const IDLE_REPORT_MS = 30_000;
/** The delay after a failure. The node may be shutting down, in which case the next attempt uses another. */
const RETRY_MS = 2000;

export interface ArchiveOptions extends Protection {
  readonly sources: BackupSources;
  /** Called again after each failure, because credentials may have been renewed. */
  openStore(): Promise<BackupStore>;
  /** The time after which entries that were read are stored. */
  readonly intervalMs: number;
  /** Read from the named node even if it has no leader. */
  readonly stale: boolean;
  readonly backups: ArchiveBackups;
  readonly pause: Pause;
}

type OpenArchive = ArchiveOptions & { readonly store: BackupStore };

/** Entries that were read but are not stored yet. */
interface Pending {
  readonly pieces: Buffer[];
  sizeBytes: number;
  first: number;
  next: number;
  lastTerm: number;
  times: { first: number; last: number } | null;
  sinceMs: number;
}

/** The node whose log is being read. */
type Followed = Awaited<ReturnType<typeof beginToFollow>>;

/** Runs until a stop signal. It then stores all entries that it has read and completes a running backup. */
export async function keepArchive(world: World, options: ArchiveOptions): Promise<void> {
  const { sources, stale, backups, pause } = options;
  const state = { isEnded: false };
  while (!state.isEnded) {
    const hasFollowed = await succeeds(world, async () => {
      const archive = { ...options, store: await options.openStore() };
      const work = (session: NodeSession): Promise<boolean> => follow(session, world, archive);
      const source = await sources.choose(stale);
      state.isEnded = await withSession(world, source, work, { encoding: "latin1" }).catch(
        endIfSharded,
      );
    });
    if (state.isEnded) break;
    // Backups can succeed even while the log cannot be read.
    if (!hasFollowed) await backups.look();
    state.isEnded = await pause(hasFollowed ? POLL_MS : RETRY_MS);
  }
  await backups.finish();
}

/** Makes the error of a sharded cluster fatal, because a retry cannot succeed. */
function endIfSharded(error: unknown): never {
  const isSharded = error instanceof CliError && error.message.includes("sharded cluster");
  throw isSharded ? badArgument(error.message, { cause: error }) : error;
}

/** Returns true after a stop signal, and false if the start position must be determined again. */
async function follow(session: NodeSession, world: World, options: OpenArchive): Promise<boolean> {
  const followed = await beginToFollow(session);
  try {
    refusePlaintext(options, followed.isEncryptedAtRest);
    const after = await findStart(followed, world, options);
    if (after !== null) return await storeLog(followed, world, options, after);
    await options.backups.look();
    await options.backups.finish();
    return false;
  } finally {
    // A node has few reader slots, and each retry during a store outage would otherwise occupy another.
    await releaseBackup(session, followed.name);
  }
}

async function beginToFollow(session: NodeSession) {
  const fields = readFields(await session.askOne("FERRITE.BACKUP", "FOLLOW")) ?? new Fields();
  const [name, clusterId, node] = ["backup", "cluster_id", "node"].map((field) =>
    fields.text(field),
  );
  if (!name || !clusterId || !node) throw unsupportedReply(session);
  const isEncryptedAtRest = fields.number("encrypted_at_rest") === 1;
  return {
    session,
    /** The node's handle for this reader. */
    name,
    clusterId,
    node,
    /** The node's log index when reading began. Null if its version does not report it. */
    index: fields.number("index"),
    isEncryptedAtRest,
  };
}

/** The index after which to read the log. Null if only a new backup can determine it. */
async function findStart(
  followed: Followed,
  world: World,
  archive: OpenArchive,
): Promise<number | null> {
  const { store, backups } = archive;
  const contents = new ArchiveContents(await store.list(), followed.clusterId);
  const { ends } = contents;
  const after = (await firstRetainedIndex(followed, ends)) ?? followed.index;
  const lacking = after === null ? 0 : contents.lackingBackup(after);
  const problem = lacking === null ? await keyProblem(archive, contents.newest) : null;
  if (problem !== null) world.complain(`ferrite: ${problem}: taking a new backup`);
  backups.need(problem === null ? lacking : after);
  if (ends.length > 0 && after !== ends[0]) {
    const next =
      lacking === null ? `continuing from the backup at index ${after}` : "taking a new backup";
    world.complain(`ferrite: the node no longer has the log after index ${ends[0]}: ${next}`);
  }
  return after;
}

/** Returns why the current key alone may not suffice to restore the entries archived from now on, or null if it does. */
async function keyProblem(
  { store, secret, backups }: OpenArchive,
  newest: string | null,
): Promise<string | null> {
  if (secret === null || newest === null || !backups.reliesOnOlder) return null;
  const path = store.pathOf(newest);
  try {
    if (await isEncryptedWith(await storedHeader(store, newest), secret)) return null;
    return `${path} is not encrypted with this key`;
  } catch (error) {
    // For example, the store may be write-only.
    return (error as Error).message;
  }
}

async function firstRetainedIndex(
  followed: Followed,
  ends: readonly number[],
): Promise<number | null> {
  for (const end of ends) if ((await readLog(followed, end)) !== null) return end;
  return null;
}

/** The result is that of `follow`. */
async function storeLog(
  followed: Followed,
  world: World,
  options: OpenArchive,
  start: number,
): Promise<boolean> {
  const { clusterId, node } = followed;
  let after = start;
  let pending: Pending | null = null;
  // An archiver that stores parts but never reaches the end of the log must raise the alert too.
  let hasCaughtUp = false;
  let reportedMs = -Infinity;
  const store = async (): Promise<void> => {
    if (pending !== null)
      await storePart(options, pending, { clusterId, node, version: world.version });
    pending = null;
  };
  const report = async (): Promise<void> => {
    if (!hasCaughtUp || !options.backups.hasBase) return;
    hasCaughtUp = false;
    reportedMs = Date.now();
    await reportStored(world, followed.session, followed.name, options.intervalMs);
  };
  try {
    for (;;) {
      await options.backups.look();
      const bytes = await readLog(followed, after);
      if (bytes === null) return false;
      pending = added(pending, bytes, after + 1);
      after = pending === null ? after : pending.next - 1;
      const isDue = pending !== null && Date.now() - pending.sinceMs >= options.intervalMs;
      const isBehind = bytes.length >= BEHIND_BYTES;
      hasCaughtUp ||= !isBehind;
      const isIdle = pending === null && Date.now() - reportedMs >= IDLE_REPORT_MS;
      if (isDue || isIdle || (pending?.sizeBytes ?? 0) >= PART_BYTES) {
        await store();
        await report();
      }
      if (await options.pause(isBehind ? 0 : POLL_MS)) break;
    }
    await store();
    await report();
    return true;
  } finally {
    await store();
  }
}

/** Returns null if the node has discarded the entries after `after`. */
async function readLog({ session, name }: Followed, after: number): Promise<Buffer | null> {
  const reply = await session.askOne("FERRITE.BACKUP", "LOG", name, String(after));
  return typeof reply === "string" ? Buffer.from(reply, "latin1") : null;
}

function added(pending: Pending | null, bytes: Buffer, first: number): Pending | null {
  if (bytes.length === 0) return pending;
  const { count, lastTerm, times } = logPartFacts(bytes, first);
  const pieces = pending?.pieces ?? [];
  pieces.push(bytes);
  const earlier = pending?.times ?? null;
  return {
    pieces,
    sizeBytes: (pending?.sizeBytes ?? 0) + bytes.length,
    first: pending?.first ?? first,
    next: first + count,
    lastTerm,
    times: times === null ? earlier : { first: (earlier ?? times).first, last: times.last },
    sinceMs: pending?.sinceMs ?? Date.now(),
  };
}

async function storePart(
  { store, secret }: OpenArchive,
  { pieces, sizeBytes, first, next, lastTerm, times }: Pending,
  from: Pick<BackupFacts, "clusterId" | "node" | "version">,
): Promise<void> {
  const facts: BackupFacts = {
    ...from,
    kind: "log",
    firstIndex: first,
    index: next - 1,
    term: lastTerm,
    firstTimeMs: times?.first ?? 0,
    timeMs: times?.last ?? 0,
    createdMs: Date.now(),
    keys: 0,
    users: 0,
    featureLevel: 0,
    sizeBytes,
    configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
  };
  await store.write(
    partName(from.clusterId, first, next - 1),
    writeBackup(facts, { pieces: Readable.from(pieces), secret }),
  );
}

/** One cluster's files in a folder. Their names show where the log can resume, and whether it has a base backup. */
export class ArchiveContents {
  /** The name of the backup from which a restore would start. */
  readonly newest: string | null;
  /** The indexes of the backups, ascending. */
  readonly #backups: readonly number[];
  readonly #parts: readonly NamedPart[];

  constructor(files: readonly StoredFile[], clusterId: string) {
    const cluster = clusterId.slice(0, 8);
    const backups = namedBackups(files).filter((backup) => backup.cluster === cluster);
    this.newest = backups.at(-1)?.name ?? null;
    this.#backups = backups.map(({ index }) => index).toSorted((left, right) => left - right);
    this.#parts = namedParts(files, cluster);
  }

  /** Indexes after which the log can resume, best first: the end of the archived log, then each later backup. */
  get ends(): readonly number[] {
    if (this.#parts.length === 0) return this.#backups;
    const end = this.#parts.reduce((highest, { last }) => Math.max(highest, last), 0);
    return [end, ...this.#backups.filter((index) => index > end)];
  }

  /**
   * Returns null if a backup leads to `after` without a gap in the log. Otherwise returns the lowest index that a new
   * backup needs.
   */
  lackingBackup(after: number): number | null {
    let begin = after;
    for (const { first, last } of this.#parts.toReversed()) {
      if (last >= begin) begin = Math.min(begin, first - 1);
    }
    return this.#backups.some((index) => index >= begin) ? null : begin;
  }
}
