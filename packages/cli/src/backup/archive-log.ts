/**
 * `ferrite backup --archive`: stores the log of a running cluster next to its backups, for point-in-time recovery. It
 * follows one node of each shard and fails over to another, which is safe because the committed log is the same on all of them.
 */
import { Readable } from "node:stream";
import { isEncryptedWith, logPartFacts, writeBackup, type BackupFacts } from "@ferrite/node/backup";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { BYTES, withSession } from "../connection/operator-login.ts";
import { nullOnFailure } from "../errors.ts";
import type { World } from "../world.ts";
import { ArchiveContents } from "./archive-contents.ts";
import { succeeds, type ArchiveBackups, type Pause } from "./backup-schedule.ts";
import { refusePlaintext, type Protection } from "./backup-secret.ts";
import { BackupSources } from "./backup-source.ts";
import type { BackupStore } from "./backup-store.ts";
import { releaseBackup, reportStored } from "./held-backup.ts";
import {
  endName,
  partName,
  namedParts,
  namedBackups,
  siblingName,
  type GroupName,
} from "./backup-names.ts";
import { askPosition, liveGroups, readLog, type Position } from "./live-log.ts";
import { headerOf, storedHeader } from "./stored-backup.ts";

/** A part is written at this size even before the interval has passed. */
const PART_BYTES: number = 16 * 1024 * 1024;
const POLL_MS = 500;
/** After a reply of this size, more entries are probably waiting. */
const BEHIND_BYTES: number = 1024 * 1024;
/** While there are no new entries, the archiver reports at this interval that it is up to date. */
const IDLE_REPORT_MS = 30_000;
/** The delay after a failure. The node may be shutting down, in which case the next attempt uses another. */
const RETRY_MS = 2000;
/** The delay after a node has refused to report its position, which may fill its ACL log. */
const POSITION_RETRY_MS = 10_000;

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

type OpenArchive = ArchiveOptions & {
  readonly store: BackupStore;
  readonly shards: ShardArchivers;
};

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
interface Followed extends Position, GroupName {
  readonly session: NodeSession;
  readonly flags: ConnectionFlags;
}

/** Runs until a stop signal. It then stores all entries that it has read and completes a running backup. */
export async function keepArchive(world: World, options: ArchiveOptions): Promise<void> {
  await new ShardArchivers(world, options).run();
  await options.backups.finish();
}

/** Runs an archiver for the named node's group, and one for each further shard that any of them hears of. */
class ShardArchivers {
  readonly #world: World;
  readonly #options: ArchiveOptions;
  readonly #running = new Map<number | null, Promise<void>>();
  /** The shard of the named node, once it has replied. */
  #namedShardId: number | null = null;
  #newest: Pick<Position, "firstClusterId" | "revision" | "shards"> | null = null;
  /** The errors that end the command. */
  readonly #failures: unknown[] = [];

  constructor(world: World, options: ArchiveOptions) {
    this.#world = world;
    this.#options = options;
  }

  async run(): Promise<void> {
    this.#start(null, this.#options.sources);
    while (this.#running.size > 0) await Promise.all(this.#running.values());
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Notes the shards that a node knows. Copies of the slot map may lag. */
  saw(position: Position, flags: ConnectionFlags): void {
    this.#namedShardId ??= position.shardId;
    const newest = this.#newest;
    if (newest?.firstClusterId === position.firstClusterId && newest.revision > position.revision)
      return;
    this.#newest = position;
    for (const { shardId, members } of liveGroups(position, flags)) {
      const isRunning =
        this.#running.has(shardId) || (shardId === this.#namedShardId && this.#running.has(null));
      if (isRunning || members.length === 0 || !this.#has(shardId)) continue;
      this.#start(shardId, new BackupSources(this.#world, members[0], members.slice(1)));
    }
  }

  #has(shardId: number | null): boolean {
    const shards = this.#newest?.shards ?? [];
    return shards.length === 0 || shards.some(({ id }) => id === shardId);
  }

  #start(shardId: number | null, sources: BackupSources): void {
    const pause: Pause = async (waitMs) =>
      (await this.#options.pause(waitMs)) ||
      this.#failures.length > 0 ||
      !this.#has(shardId ?? this.#namedShardId);
    const done = keepGroup(this.#world, { ...this.#options, sources, pause }, this)
      .catch((error: unknown) => void this.#failures.push(error))
      .finally(() => this.#running.delete(shardId));
    this.#running.set(shardId, done);
  }
}

async function keepGroup(
  world: World,
  options: ArchiveOptions,
  shards: ShardArchivers,
): Promise<void> {
  const { sources, stale, backups, pause } = options;
  const state = { isEnded: false };
  while (!state.isEnded) {
    const hasFollowed = await succeeds(world, async () => {
      const archive = { ...options, shards, store: await options.openStore() };
      state.isEnded = await follow(world, archive, await sources.choose(stale), stale);
    });
    if (state.isEnded) break;
    // Backups can succeed even while the log cannot be read.
    if (!hasFollowed) await backups.look();
    state.isEnded = await pause(hasFollowed ? POLL_MS : RETRY_MS);
  }
}

/**
 * Returns true after a stop signal, and false if the start position must be determined again. Unless the node is the `only`
 * choice, another member takes its place if that avoids a gap.
 */
function follow(
  world: World,
  options: OpenArchive,
  flags: ConnectionFlags,
  only: boolean,
): Promise<boolean> {
  return withFollowed(world, flags, async (followed) => {
    refusePlaintext(options, followed.isEncryptedAtRest);
    options.shards.saw(followed, flags);
    const contents = await contentsOf(options.store, followed);
    const [end] = contents.ends;
    if (!only && end !== undefined && !(await hasLogAfter(followed, end))) {
      for (const other of liveGroups(followed, flags)[0].members.slice(1)) {
        const has = await withFollowed(world, other, (each) => hasLogAfter(each, end)).catch(
          nullOnFailure(),
        );
        if (has === true) return await follow(world, options, other, true);
      }
    }
    return await storeLog(
      followed,
      world,
      options,
      await findStart(followed, contents, world, options),
    );
  });
}

function withFollowed<T>(
  world: World,
  flags: ConnectionFlags,
  work: (followed: Followed) => Promise<T>,
): Promise<T> {
  const run = async (session: NodeSession): Promise<T> => {
    const position = await askPosition(session, "FOLLOW");
    try {
      return await work({ ...position, group: position.clusterId.slice(0, 8), session, flags });
    } finally {
      // A node has few reader slots, and each retry during a store outage would otherwise occupy another.
      await releaseBackup(session, position.name);
    }
  };
  return withSession(world, flags, run, BYTES);
}

async function hasLogAfter({ session, name }: Followed, after: number): Promise<boolean> {
  return (await readLog(session, name, after)) !== null;
}

async function contentsOf(store: BackupStore, followed: Followed): Promise<ArchiveContents> {
  const { firstClusterId, clusterId, shardId } = followed;
  const files = await store.list();
  if (shardId === 0) return ArchiveContents.ofFirstShard(files, clusterId);
  const cluster = firstClusterId.slice(0, 8);
  const parts = namedParts(files, cluster).filter(({ group }) => group === followed.group);
  // A new shard needs no backup while its nodes have its whole log.
  const isWhole = parts.length === 0 ? await hasLogAfter(followed, 0) : parts[0].first === 1;
  const indexes = isWhole ? [0] : [];
  for (const set of namedBackups(files).filter((backup) => backup.cluster === cluster)) {
    const name = siblingName(set.name, shardId);
    const header = name === null ? null : await headerOf(store, name);
    if (header?.clusterId === clusterId) indexes.push(header.index);
  }
  return new ArchiveContents(indexes, parts, null);
}

/** The index after which to read the log. */
async function findStart(
  followed: Followed,
  contents: ArchiveContents,
  world: World,
  archive: OpenArchive,
): Promise<number> {
  const { ends } = contents;
  const after = (await firstRetainedIndex(followed, ends)) ?? followed.index;
  const lacking = contents.lackingBackup(after);
  const problem = lacking === null ? await keyProblem(archive, contents.newest) : null;
  if (problem !== null) world.complain(`ferrite: ${problem}: taking a new backup`);
  archive.backups.need(followed.clusterId, problem === null ? lacking : after);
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
  for (const end of ends) if (await hasLogAfter(followed, end)) return end;
  return null;
}

/** The result is that of `follow`. */
async function storeLog(
  followed: Followed,
  world: World,
  options: OpenArchive,
  start: number,
): Promise<boolean> {
  const { session, name, clusterId } = followed;
  let after = start;
  let pending: Pending | null = null;
  // An archiver that stores parts but never reaches the end of the log must raise the alert too.
  let hasCaughtUp = false;
  let reportedMs = -Infinity;
  const store = async (): Promise<void> => {
    if (pending !== null) {
      const { first, next } = pending;
      await storePart(
        world,
        options,
        followed,
        partName(followed.firstClusterId, first, next - 1, followed),
        pending,
      );
    }
    pending = null;
  };
  const report = async (): Promise<void> => {
    if (!hasCaughtUp || !options.backups.hasBase(clusterId)) return;
    hasCaughtUp = false;
    reportedMs = Date.now();
    await reportStored(world, session, name, options.intervalMs);
  };
  /** In a sharded cluster, a position that was confirmed before the log was read. */
  let confirmed: Position | null = null;
  let markedMs = -Infinity;
  let refusedMs = -Infinity;
  // A node of release 0.4.0 does not know the command, and one without a quorum cannot confirm.
  const ask = async (...words: readonly string[]): Promise<Position | null> => {
    if (Date.now() - refusedMs < POSITION_RETRY_MS) return null;
    const position = await askPosition(session, "POSITION", ...words).catch(
      nullOnFailure("refused"),
    );
    if (position === null) refusedMs = Date.now();
    return position;
  };
  // A restore to one time must know that an idle shard has had no write until then.
  const markEnd = async (): Promise<void> => {
    if (confirmed === null || confirmed.index > after) return;
    markedMs = Date.now();
    const times = { first: confirmed.timeMs, last: confirmed.timeMs };
    const empty = {
      pieces: [],
      sizeBytes: 0,
      first: after + 1,
      next: after + 1,
      lastTerm: 0,
      times,
      sinceMs: 0,
    };
    await storePart(world, options, followed, endName(followed.firstClusterId, followed), empty);
  };
  try {
    for (let isStopping = false; ;) {
      await options.backups.look();
      const position = (await ask("STALE")) ?? followed;
      if (
        position.firstClusterId !== followed.firstClusterId ||
        position.shardId !== followed.shardId
      )
        return false;
      options.shards.saw(position, followed.flags);
      if (position.shards.length > 0 && !options.stale) confirmed = await ask();
      const bytes = await readLog(session, name, after);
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
      if (pending === null && Date.now() - markedMs >= options.intervalMs) await markEnd();
      // After a stop signal, one more read gets the writes of the last pause.
      if (isStopping) break;
      isStopping = await options.pause(isBehind ? 0 : POLL_MS);
    }
    await store();
    await markEnd();
    await report();
    return true;
  } finally {
    await store();
  }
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
  { version }: World,
  { store, secret }: OpenArchive,
  { clusterId, node, founders }: Followed,
  name: string,
  { pieces, sizeBytes, first, next, lastTerm, times }: Pending,
): Promise<void> {
  const facts: BackupFacts = {
    clusterId,
    node,
    version,
    ...(first === 1 && { founders }),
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
  await store.write(name, writeBackup(facts, { pieces: Readable.from(pieces), secret }));
}
