/** Replays a cluster's past, from its archive and then from the logs of its nodes, with all shards in the order of time. */
import { tmpdir } from "node:os";
import {
  collectGarbage,
  OfflineSegments,
  RecordedState,
  replayEntry,
  timeOf,
  type Entry,
  type HistoryListener,
  type PastRequest,
} from "@ferrite/node/backup";
import { Archive, type Base } from "../backup/archive.ts";
import { backupLocation } from "../backup/backup-location.ts";
import { backupsOfCluster, namedBackups, type GroupName } from "../backup/backup-names.ts";
import { askPosition, liveGroups, LiveLog, type LiveGroup } from "../backup/live-log.ts";
import { Losses } from "../backup/losses.ts";
import { ArchiveSecrets } from "../backup/stored-backup.ts";
import { withSession } from "../connection/operator-login.ts";
import { badArgument, CliError } from "../errors.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import { timeText } from "../terminal/time-option.ts";
import type { World } from "../world.ts";
import type { HistoryFlags } from "./history-options.ts";

/** Where the logs of a cluster's groups can be read. */
export class Timeline {
  readonly world: World;
  readonly archive: Archive | null;
  /** By the first eight characters of their IDs. */
  readonly groups: Map<string, GroupName> = new Map();
  readonly live: Map<string, LiveLog> = new Map();
  readonly #cleanUp = new AsyncDisposableStack();

  private constructor(world: World, archive: Archive | null) {
    this.world = world;
    this.archive = archive;
  }

  /** The caller must dispose of the result. @throws CliError, BackupError */
  static async open(world: World, flags: HistoryFlags): Promise<Timeline> {
    if (flags.offline && flags.archive === undefined)
      throw badArgument("--offline needs --archive");
    const position = flags.offline
      ? null
      : await withSession(world, flags, (session) => askPosition(session, "POSITION"));
    const cluster = position?.firstClusterId.slice(0, 8) ?? null;
    if (cluster !== null && (flags.fromCluster ?? cluster) !== cluster)
      throw badArgument(`the running cluster is ${cluster}: read another one with --offline`);
    const timeline = new Timeline(world, await openArchive(world, flags, cluster));
    for (const name of (await timeline.archive?.groups()) ?? [])
      timeline.groups.set(name.group, name);
    if (position !== null) timeline.setLive(liveGroups(position, flags));
    return timeline;
  }

  get isSharded(): boolean {
    return this.groups.values().some(({ shardId }) => shardId !== 0);
  }

  /** Shards can be added and removed during a long replay. */
  setLive(groups: readonly LiveGroup[]): void {
    const current = new Map(groups.map((each) => [each.clusterId.slice(0, 8), each]));
    for (const group of this.live.keys()) if (!current.has(group)) this.live.delete(group);
    for (const [group, each] of current) {
      this.groups.set(group, { shardId: each.shardId, group });
      this.live.getOrInsertComputed(group, () => this.#cleanUp.use(new LiveLog(this.world, each)));
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanUp.disposeAsync();
  }
}

async function openArchive(
  world: World,
  flags: HistoryFlags,
  liveCluster: string | null,
): Promise<Archive | null> {
  const { archive: path } = flags;
  if (path === undefined) return null;
  const place = await backupLocation(world, path);
  if (place.kind === "stream" || place.name !== null)
    throw badArgument(`--archive needs the folder of the backups, and ${path} is not a folder`);
  const files = await place.store.list();
  const backups = namedBackups(files);
  if (files.length === 0) throw new CliError("notFound", `${path} is empty or does not exist`);
  if (liveCluster !== null && backups.every(({ cluster }) => cluster !== liveCluster)) {
    const text = `${path} contains no backup of the running cluster, ${liveCluster}`;
    throw new CliError(
      "notFound",
      backups.length === 0 ? text : `${text}; --offline reads another cluster's`,
    );
  }
  const [{ cluster }] = backupsOfCluster(backups, {
    path,
    cluster: liveCluster ?? flags.fromCluster ?? null,
  });
  return new Archive(place.store, files, cluster, new ArchiveSecrets(world, flags));
}

/** The writes between these two times are in no log. */
export interface Gap {
  readonly shardId: number;
  readonly afterMs: number;
  readonly untilMs: number;
}

export interface ReplayOptions {
  /** The replay begins before this time if it can. */
  readonly sinceMs: number;
  /** Only this shard is replayed, from before this index if possible. */
  readonly only?: { readonly shardId: number; readonly index: number };
  readonly selects: HistoryListener["selects"];
  readonly before?: (group: ReplayedGroup, index: number, number: number) => void;
  readonly onRequest: (request: PastRequest, group: ReplayedGroup) => void;
}

/** One group's state and the entries that have been read for it. */
export class ReplayedGroup {
  readonly name: GroupName;
  state!: RecordedState;
  segments: OfflineSegments = new OfflineSegments(tmpdir());
  /** In reverse order. */
  entries: Entry[] = [];
  /** The index at which its replay began. */
  baseIndex = 0;
  /** The end of the running group's log, as last asked. */
  liveIndex = 0;

  constructor(name: GroupName) {
    this.name = name;
  }

  /** A further shard is a cluster of its own until it has joined. */
  owns(key: Buffer): boolean {
    return (this.name.shardId === 0 || this.state.machine.shards.isSharded) && this.state.owns(key);
  }

  get nextMs(): number {
    return timeOf(this.entries.at(-1)!) ?? 0;
  }
}

export class Replay {
  readonly groups: ReplayedGroup[] = [];
  readonly gaps: Gap[] = [];
  /** Every write after this time is replayed, apart from the gaps. */
  startMs: number = -Infinity;
  /** The time of the cluster's first write, if the replay has begun before it. */
  foundedMs: number = -Infinity;
  /** The logs have every write up to this time. */
  endMs = 0;
  readonly progress: ProgressLine;
  readonly #timeline: Timeline;
  readonly #options: ReplayOptions;

  constructor(timeline: Timeline, options: ReplayOptions) {
    this.#timeline = timeline;
    this.#options = options;
    this.progress = new ProgressLine(timeline.world.screens.notices);
    // An earlier replay may have left a whole state behind.
    collectGarbage();
  }

  /** Continues up to the present, or to the end of an archive without a cluster. @throws CliError, BackupError */
  async run(untilMs: number = Infinity): Promise<void> {
    const lastIndex = this.#options.only?.index ?? Infinity;
    // Loading can take minutes, so the present is determined after it.
    await this.#addGroups();
    await this.#askPresent();
    const running = new Set(this.groups);
    while (running.size > 0) {
      for (const group of running) {
        const isOver = group.state.machine.appliedIndex >= lastIndex;
        if (
          isOver ||
          (group.entries.length === 0 && !(await this.#refill(group))) ||
          group.nextMs > untilMs
        )
          running.delete(group);
      }
      const [first, second] = [...running].toSorted((one, other) => one.nextMs - other.nextMs);
      if (first !== undefined)
        apply(first, Math.min(second?.nextMs ?? Infinity, untilMs), lastIndex);
    }
    if (this.#timeline.live.size === 0) this.endMs = await this.#archiveEndMs();
    this.progress.clear();
  }

  [Symbol.dispose](): void {
    this.progress.clear();
    for (const { segments } of this.groups.splice(0)) segments.close();
  }

  async #askPresent(): Promise<void> {
    const { live } = this.#timeline;
    const asked = this.groups.filter(({ name }) => live.has(name.group));
    // The first shard knows the other ones, of which one may be gone.
    const first = asked.find(({ name }) => name.shardId === 0);
    const firstReply = first && (await live.get(first.name.group)!.position());
    if (firstReply !== undefined) this.#timeline.setLive(firstReply.groups);
    await this.#addGroups();
    this.endMs = Infinity;
    for (const group of this.groups) {
      const reply = group === first ? firstReply : await live.get(group.name.group)?.position();
      group.liveIndex = reply?.position.index ?? 0;
      if (reply === undefined) continue;
      this.endMs = Math.min(this.endMs, reply.position.timeMs);
    }
  }

  async #addGroups(): Promise<void> {
    const { only } = this.#options;
    const { groups, live } = this.#timeline;
    for (const name of groups.values()) {
      if (this.groups.some((group) => group.name.group === name.group)) continue;
      // A shard that was restored has had several groups, and an index means that of the newest.
      const newest =
        [...groups.values()].findLast(
          (other) => other.shardId === name.shardId && live.has(other.group),
        ) ?? [...groups.values()].findLast((other) => other.shardId === name.shardId);
      if (only !== undefined && (name.shardId !== only.shardId || name.group !== newest!.group))
        continue;
      const base = await this.#firstBase(name.group);
      if (base === null) {
        if (live.has(name.group))
          throw new CliError(
            "refused",
            `no node of shard ${name.shardId} has the log after its snapshot; try again`,
          );
        continue;
      }
      const group = new ReplayedGroup(name);
      group.baseIndex = base.index;
      this.groups.push(group);
      await this.#load(group, base);
      if (base.index > 0) this.startMs = Math.max(this.startMs, group.state.machine.timeMs);
    }
  }

  /** The newest stored state that is early enough, or else the oldest. Without any, it is that of a node. */
  async #firstBase(group: string): Promise<Base | null> {
    const { sinceMs, only } = this.#options;
    const stored = (await this.#timeline.archive?.basesOf(group)) ?? [];
    const early = stored.findLast((base) =>
      only ? base.index < only.index : base.timeMs < sinceMs,
    );
    return early ?? stored.at(0) ?? (await this.#timeline.live.get(group)?.base()) ?? null;
  }

  async #load(group: ReplayedGroup, base: Base): Promise<void> {
    const { selects, before, onRequest } = this.#options;
    const { world } = this.#timeline;
    this.progress.draw(() => `loading the state at index ${base.index}`);
    group.segments.close();
    group.segments = new OfflineSegments(tmpdir());
    const losses = new Losses();
    const machine = await base.load({ segments: group.segments, losses });
    losses.report(world, "their earlier values cannot be shown or brought back");
    group.state = new RecordedState(machine, {
      selects,
      before: (index, number) => before?.(group, index, number),
      onRequest: (request) => onRequest(request, group),
      warn: (text) => world.complain(`ferrite: ${text}`),
    });
  }

  /** Returns false at the end of the group's log. After a gap, it continues from the next state. */
  async #refill(group: ReplayedGroup): Promise<boolean> {
    const { archive } = this.#timeline;
    const { shardId, group: id } = group.name;
    const live = this.#timeline.live.get(id);
    for (;;) {
      const { appliedIndex: after, timeMs, keyspace } = group.state.machine;
      this.progress.draw(() => `replaying ${timeText(timeMs)}, index ${after}`);
      await group.segments.discardUnused(keyspace);
      let entries = (await archive?.entriesAfter(id, after)) ?? null;
      if (entries === null && after < group.liveIndex) {
        entries = (await live?.entriesAfter(after)) ?? null;
        // During a long replay, the nodes discard entries that the archiver has stored meanwhile.
        if (entries === null) await archive?.listNewParts();
        entries ??= (await archive?.entriesAfter(id, after)) ?? null;
      }
      if (entries !== null) {
        if (shardId === 0 && timeMs === 0)
          this.foundedMs = entries.map(timeOf).find(Boolean) ?? -Infinity;
        group.entries = entries.toReversed();
        return true;
      }
      const isAtEnd =
        live === undefined ? archive!.nextIndex(id, after) === null : after >= group.liveIndex;
      const next =
        (await archive?.basesOf(id))?.find(({ index }) => index > after) ??
        (isAtEnd ? null : await live?.base(after));
      if (next === null || next === undefined || next.index <= after) {
        if (!isAtEnd) this.gaps.push({ shardId, afterMs: timeMs, untilMs: Infinity });
        return false;
      }
      await this.#load(group, next);
      this.gaps.push({ shardId, afterMs: timeMs, untilMs: group.state.machine.timeMs });
    }
  }

  /** The time up to which the archive has the log of every current shard. */
  async #archiveEndMs(): Promise<number> {
    const archive = this.#timeline.archive!;
    const map = this.groups.find(({ name }) => name.shardId === 0)?.state.machine.shards.record
      ?.map;
    let endMs = Infinity;
    for (const { name, state, entries } of this.groups) {
      const isCurrent =
        map?.shards.some(({ clusterId }) => clusterId?.startsWith(name.group)) ?? true;
      if (!isCurrent || entries.length > 0) continue;
      const { timeMs, appliedIndex } = state.machine;
      endMs = Math.min(endMs, Math.max(timeMs, await archive.quietUntilMs(name, appliedIndex)));
    }
    return endMs;
  }
}

/** Applies at least one entry, and then those up to the time and index. */
function apply(group: ReplayedGroup, untilMs: number, lastIndex: number): void {
  const { state, entries } = group;
  do {
    const entry = entries.pop()!;
    replayEntry(state.machine, entry, state.listenerFor(entry));
  } while (entries.length > 0 && state.machine.appliedIndex < lastIndex && group.nextMs <= untilMs);
}

/** Such as "the log of shard 1 has a gap from ... to ...". */
export function gapText({ shardId, afterMs, untilMs }: Gap, isSharded: boolean): string {
  const end = untilMs === Infinity ? "now" : timeText(untilMs);
  return `the log${isSharded ? ` of shard ${shardId}` : ""} has a gap from ${timeText(afterMs)} to ${end}`;
}

/** @throws CliError unless the replay has had every write from `sinceMs` to `untilMs` */
export function requireComplete(
  timeline: Timeline,
  replay: Replay,
  sinceMs: number,
  untilMs: number,
): void {
  if (replay.startMs >= sinceMs) {
    const advice = timeline.archive === null ? "; an archive (--archive) reaches further back" : "";
    throw new CliError("notFound", `the history begins after ${timeText(replay.startMs)}${advice}`);
  }
  const gap = replay.gaps.find((each) => each.untilMs >= sinceMs && each.afterMs <= untilMs);
  if (gap !== undefined) throw new CliError("notFound", gapText(gap, timeline.isSharded));
}
