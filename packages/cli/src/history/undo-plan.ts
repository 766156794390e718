/**
 * Finds what an undo has to write. A first replay finds the keys, and the request before which each value is needed. A second
 * one saves those values on its way, and then notes every later change.
 */
import { tmpdir } from "node:os";
import { isDeepStrictEqual } from "node:util";
import { crc32 } from "node:zlib";
import {
  byteString,
  CHANGED_KEYS_MAX,
  Spool,
  tooManyKeys,
  type PastRequest,
  type PastValue,
} from "@ferrite/node/backup";
import { contentsOf } from "@ferrite/node/rdb";
import { badArgument, CliError } from "../errors.ts";
import { keyId, keyOfId, toBytes } from "../import/keys.ts";
import { timeText } from "../terminal/time-option.ts";
import {
  idText,
  keyFilter,
  readUndoId,
  type FilterFlags,
  type RequestId,
} from "./history-options.ts";
import { requestFilter, requestRow, type RequestRow } from "./list-requests.ts";
import { gapText, Replay, requireComplete, type ReplayedGroup, type Timeline } from "./timeline.ts";

export interface UndoFlags extends FilterFlags {
  readonly dryRun?: boolean;
  readonly overwrite?: boolean;
}

/** The events of changes that no client has asked for. They are not later work. */
const NO_WORK = /^(?:expired|evicted|hexpired(?: del)?)$/;

export interface PlannedKey {
  readonly id: string;
  /** The time of its first change that is reverted. Null until the second replay has reached that. */
  changedMs: number | null;
  /** Its earlier value is in the spool. Null if it did not exist. */
  saved:
    | (Omit<PastValue, "value" | "encoded"> & {
        startBytes: number;
        lengthBytes: number;
        checksum: number;
      })
    | null;
  /** Its newest change that is not reverted, or why that is unknown. */
  laterWork: RequestRow | string | null;
  /** This undo has written it. */
  isWritten: boolean;
  /** The error with which the cluster has refused its value. */
  refusal: string | null;
}

interface Selection {
  readonly sinceMs: number;
  readonly untilMs: number;
  /** The requests whose keys get the values that they had before the first of them. */
  readonly isSelected: (request: PastRequest, group: ReplayedGroup) => boolean;
  /** Of those requests, only the deletions are reverted. Anything else counts as later work. */
  readonly onlyDeletions: boolean;
}

export class UndoPlan {
  readonly keys: Map<string, PlannedKey> = new Map();
  /** The first request that is reverted. */
  first: RequestRow | null = null;
  requestCount = 0;
  /** The ID of this undo's import, once it writes. */
  importId: string | null = null;
  /** The second replay, which follows the present. */
  replay!: Replay;
  readonly #timeline: Timeline;
  readonly #flags: UndoFlags;
  readonly #spool = new Spool(tmpdir());
  readonly #cleanUp = new DisposableStack();
  /** By group, index and number, the keys that a request is the first to change. */
  readonly #savedBefore = new Map<string, PlannedKey[]>();
  /** The requests that the first replay has selected end at these indexes of their groups. */
  readonly #lastIndexes = new Map<string, number>();

  constructor(timeline: Timeline, flags: UndoFlags) {
    this.#timeline = timeline;
    this.#flags = flags;
    this.#cleanUp.use(this.#spool);
  }

  /** @throws CliError, BackupError */
  async make(id: RequestId | undefined): Promise<void> {
    const selection = id === undefined ? await this.#findByFilter() : await this.#findById(id);
    if (this.first === null) return;
    const indexes = new Set(this.#savedBefore.keys().map((place) => Number(place.split(" ")[1])));
    this.replay = this.#cleanUp.use(
      new Replay(this.#timeline, {
        sinceMs: this.first.timeMs,
        selects: (database, buffer, start, end) =>
          this.keys.has(keyId({ database, name: byteString(buffer, start, end) })),
        before: (group, index, number) => {
          if (indexes.has(index)) this.#save(group, `${group.name.group} ${index} ${number}`);
        },
        onRequest: (request, group) => this.#noteChanges(request, group, selection),
      }),
    );
    await this.catchUp();
    if (this.#savedBefore.size > 0)
      throw new CliError("notFound", "the log with these requests was deleted meanwhile");
  }

  /** Follows the cluster to the present. @throws CliError, BackupError */
  async catchUp(): Promise<void> {
    await this.replay.run();
    for (const gap of this.replay.gaps.splice(0)) {
      const text = gapText(gap, this.#timeline.isSharded);
      if (gap.untilMs === Infinity) throw new CliError("refused", `${text}; try again`);
      for (const key of this.keys.values()) {
        if (key.changedMs !== null && key.changedMs <= gap.untilMs) key.laterWork ??= text;
      }
    }
  }

  /** The value that the key gets. Null means that it is deleted, also if its earlier value has expired by now. */
  valueOf({ saved }: PlannedKey): PastValue | null {
    if (saved === null || this.hasExpired(saved)) return null;
    const { type, expireAtMs, isBlessed, startBytes, lengthBytes } = saved;
    const bytes = lengthBytes === 0 ? Buffer.alloc(0) : this.#spool.readAt(startBytes, lengthBytes);
    if (crc32(bytes) !== saved.checksum)
      throw new CliError("damaged", `a temporary file in ${tmpdir()} is corrupt`);
    const isString = type === "string";
    return {
      type,
      expireAtMs,
      isBlessed,
      value: isString ? bytes : null,
      encoded: isString ? null : bytes,
    };
  }

  hasExpired(saved: PlannedKey["saved"]): boolean {
    return (saved?.expireAtMs ?? Infinity) < this.replay.endMs;
  }

  /** Whether the key has its earlier value now, as it has after an interrupted undo. */
  isRight(key: PlannedKey, { state }: ReplayedGroup): boolean {
    const { database, name } = keyOfId(key.id);
    const wanted = this.valueOf(key);
    if (wanted === null && !state.has(database, toBytes(name))) return true;
    const found = state.valueOf(database, toBytes(name), this.replay.endMs);
    const comparable = (value: PastValue | null): unknown =>
      value && { ...value, encoded: value.encoded && contentsOf(value.encoded) };
    return (
      isDeepStrictEqual(found, wanted) || isDeepStrictEqual(comparable(found), comparable(wanted))
    );
  }

  [Symbol.dispose](): void {
    this.#cleanUp.dispose();
  }

  #findByFilter(): Promise<Selection> {
    const { since: sinceMs = 0, until: untilMs = Infinity, by } = this.#flags;
    const isSelected = requestFilter(this.#flags);
    return this.#find({ sinceMs, untilMs, isSelected, onlyDeletions: by === undefined });
  }

  async #find(selection: Selection): Promise<Selection> {
    const { sinceMs, untilMs, isSelected } = selection;
    using replay = new Replay(this.#timeline, {
      sinceMs,
      selects: keyFilter(this.#flags),
      onRequest: (request, group) => {
        if (isSelected(request, group)) this.#add(request, group);
      },
    });
    await replay.run(untilMs);
    requireComplete(this.#timeline, replay, sinceMs, untilMs);
    // Such a time is a typing error, which would delete every matching key.
    if (selection.onlyDeletions && sinceMs < replay.foundedMs) {
      const text = `the cluster was founded at ${timeText(replay.foundedMs)}, after ${timeText(sinceMs)}`;
      throw badArgument(text);
    }
    return selection;
  }

  async #findById(id: RequestId): Promise<Selection> {
    const timeline = this.#timeline;
    if (id.shardId === null && timeline.isSharded)
      throw badArgument(
        `in a sharded cluster, a request begins with its shard, such as 0:${idText(id)}`,
      );
    const isWanted = keyFilter(this.#flags);
    let isInEntry = false;
    const ofEntry: (readonly [PastRequest, ReplayedGroup])[] = [];
    using replay = new Replay(timeline, {
      sinceMs: 0,
      only: { shardId: id.shardId ?? 0, index: id.index },
      selects: (...key) => isInEntry && isWanted(...key),
      before: (_group, index) => void (isInEntry = index === id.index),
      onRequest: (request, group) => void ofEntry.push([request, group]),
    });
    await replay.run();
    const found = ofEntry.filter(([{ number }]) => (id.number ?? number) === number);
    if (found.length !== 1) throw this.#notOne(id, ofEntry, replay);
    const [[request, group]] = found;
    const { importId, index, number, timeMs } = request;
    const undone = readUndoId(importId);
    const whole = { untilMs: Infinity, onlyDeletions: false };
    if (undone === null) {
      this.#add(request, group);
      const name = group.name.group;
      const isSelected: Selection["isSelected"] = (other, of) =>
        other.index === index && other.number === number && of.name.group === name;
      return { ...whole, sinceMs: timeMs, isSelected };
    }
    // An undo consists of many requests, in all shards.
    replay[Symbol.dispose]();
    return await this.#find({
      ...whole,
      sinceMs: undone.sinceMs,
      isSelected: (other) => other.importId === importId,
    });
  }

  #notOne(
    id: RequestId,
    found: readonly (readonly [PastRequest, ReplayedGroup])[],
    replay: Replay,
  ): CliError {
    const timeline = this.#timeline;
    if (found.length > 0) {
      const [first] = found.map(
        ([request, group]) => requestRow(request, group, timeline.isSharded).id,
      );
      return badArgument(
        `name one request of entry ${id.index} that has changed keys, such as ${first}`,
      );
    }
    const gaps = replay.gaps.map((gap) => `; ${gapText(gap, timeline.isSharded)}`).join("");
    if (id.index > (replay.groups.at(0)?.baseIndex ?? 0)) {
      const keys = (this.#flags.match ?? this.#flags.db) === undefined ? "a key" : "a selected key";
      return new CliError("notFound", `no request ${idText(id)} has changed ${keys}${gaps}`);
    }
    const advice = timeline.archive === null ? "; an archive (--archive) reaches further back" : "";
    const text = `the history begins after request ${idText(id)}, at ${timeText(replay.startMs)}`;
    return new CliError("notFound", text + advice);
  }

  #add(request: PastRequest, group: ReplayedGroup): void {
    const fresh: PlannedKey[] = [];
    for (const [id, events] of request.changes) {
      // A key that has expired would expire again at once.
      if (
        this.keys.has(id) ||
        (NO_WORK.test(events) && events !== "evicted" && this.#flags.since !== undefined)
      )
        continue;
      const key = {
        id,
        changedMs: null,
        saved: null,
        laterWork: null,
        isWritten: false,
        refusal: null,
      };
      this.keys.set(id, key);
      fresh.push(key);
      if (this.keys.size > CHANGED_KEYS_MAX) throw tooManyKeys(CHANGED_KEYS_MAX);
    }
    this.#lastIndexes.set(group.name.group, request.index);
    if (fresh.length > 0 || request.user !== null) this.requestCount++;
    if (fresh.length === 0) return;
    this.first ??= requestRow(request, group, this.#timeline.isSharded);
    this.#savedBefore.set(`${group.name.group} ${request.index} ${request.number}`, fresh);
  }

  #save({ state }: ReplayedGroup, place: string): void {
    const { timeMs } = state.machine;
    for (const key of this.#savedBefore.get(place) ?? []) {
      const { database, name } = keyOfId(key.id);
      const value = state.valueOf(database, toBytes(name), timeMs);
      key.changedMs = timeMs;
      if (value === null) continue;
      const bytes = value.value ?? value.encoded!;
      const { type, expireAtMs, isBlessed } = value;
      key.saved = {
        type,
        expireAtMs,
        isBlessed,
        startBytes: this.#spool.sizeBytes,
        lengthBytes: bytes.length,
        checksum: crc32(bytes),
      };
      this.#spool.append(bytes);
    }
    this.#savedBefore.delete(place);
  }

  #noteChanges(request: PastRequest, group: ReplayedGroup, selection: Selection): void {
    const isOwn = this.importId !== null && request.importId === this.importId;
    const isSelected =
      request.index <= (this.#lastIndexes.get(group.name.group) ?? 0) &&
      selection.isSelected(request, group);
    let row: RequestRow | undefined;
    for (const [id, events] of request.changes) {
      const key = this.keys.get(id);
      if (key === undefined || key.changedMs === null || key.isWritten) continue;
      key.isWritten = isOwn;
      if (isOwn || NO_WORK.test(events)) continue;
      const { database, name } = keyOfId(id);
      if (isSelected && !(selection.onlyDeletions && group.state.has(database, toBytes(name))))
        continue;
      key.laterWork = row ??= requestRow(request, group, this.#timeline.isSharded);
    }
  }
}
