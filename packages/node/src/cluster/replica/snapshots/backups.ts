/**
 * Backups that clients are reading from this node. Each pins a snapshot file until it has been read. An idle backup is released, because
 * its client may be gone.
 */
import type { Entry, Index, SnapshotMeta } from "@ferrite/raft";
import {
  encodeEntries,
  type ColdSegment,
  type LogCursor,
  type SnapshotStore,
} from "@ferrite/storage";
import type { SnapshotCallback } from "./saves.ts";

/**
 * The client that began a backup. The backup outlives this client, because another connection may continue reading it.
 * A backup whose client has gone is dropped when the limit on concurrent backups is reached.
 */
export interface BackupReader {
  hasGone(): boolean;
}

export interface BackupRequest {
  /** The snapshot must contain every acknowledged write. Otherwise it is this node's local state, which needs no leader. */
  readonly isFresh: boolean;
  /** The client will also read the segments of cold values. Without this, a snapshot that names any is refused. */
  readonly withSegments: boolean;
  readonly reader: BackupReader;
}

/** Each backup may pin a separate file as large as the whole data set. */
export const BACKUPS_MAX = 4;
/** The limit on the time between reads. Even a slow destination takes seconds, not minutes. */
export const BACKUP_IDLE_MS = 600_000;
/** The limit on log data in one reply, unless a single entry is larger. */
export const LOG_PART_BYTES: number = 2 * 1024 * 1024;
/** The limit on clients that tail the log. */
export const FOLLOWERS_MAX = 16;
/** The log is kept for an archiver that has not reported for up to this long. */
export const ARCHIVER_ABSENT_MS_MAX = 86_400_000;

const GONE =
  "ERR there is no such backup: it has ended, or was not read for 10 minutes, or the node was restarted";

const TOO_MANY = `ERR ${BACKUPS_MAX} backups are being read from this node already; try again later`;

const NEEDS_SEGMENTS =
  "ERR this node has values on disk (maxdisk), which this client would leave out; use the ferrite command of version 0.3.0 or later";

interface Range {
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

interface Place {
  readonly reader: BackupReader;
  lastReadMs: number;
}

interface Follower extends Place {
  /** The log after this index is kept for the client. It advances only when the client has stored what it has read. */
  keptAfter: Index;
  /** The last index that the client is known to have. */
  reached: Index;
  /** While it reads from disk. A cursor holds some megabytes of read-ahead. */
  cursor: LogCursor | null;
}

interface Held extends Place {
  readonly meta: SnapshotMeta;
  readonly segments: readonly ColdSegment[];
  readonly release: () => void;
  /** The segment that is being read, so that its parts cost one read and one verification. */
  loaded: { readonly segment: ColdSegment; readonly bytes: Buffer } | null;
}

export interface BackupsPorts {
  readonly store: Pick<SnapshotStore, "read" | "hold">;
  readonly cold: {
    /** Pins the segment files of the newest snapshot. */
    holdSnapshot(): { readonly segments: readonly ColdSegment[]; release(): void };
    /** Returns a whole segment, repaired as far as possible. The reader must verify its values. */
    readSegment(segment: ColdSegment, done: (error: Error | null, bytes: Buffer) => void): void;
  };
  monotonicMs(): number;
  /** See WritePath.confirmRead. */
  confirm(done: (errorText: string | null) => void): void;
  /** See RaftCoreApi. */
  appliedEntries(after: Index, bytesMax: number): readonly Entry[] | null;
  /** Reads the applied entries that are no longer in memory. */
  logCursor(index: Index): LogCursor;
  /** See SafeMode.admitAll. */
  admit(entries: readonly Entry[]): readonly Entry[];
  /** The newest snapshot, or null before the first. */
  latest(): SnapshotMeta | null;
  /** See SnapshotManager.ask. */
  take(done: (answer: SnapshotCallback) => void): void;
}

export class Backups {
  readonly #ports: BackupsPorts;
  readonly #held: Map<string, Held> = new Map();
  readonly #followers: Map<string, Follower> = new Map();
  /** The number of backups whose snapshot is still being written. */
  #beginning = 0;
  #lastStoredMs = 0;
  #archiveDueMs = 0;
  /** How far an archiver has stored the log. This outlives its connection, so that it can continue after a restart. */
  #archived: { readonly index: Index; readonly atMs: number } | null = null;

  constructor(ports: BackupsPorts) {
    this.#ports = ports;
  }

  /** Retains a snapshot under a secret `name`. `done` is called once, with the snapshot or an error text. */
  begin(name: string, request: BackupRequest, done: (backup: SnapshotMeta | string) => void): void {
    if (!this.#hasRoom()) return done(TOO_MANY);
    this.#beginning++;
    const end = (backup: SnapshotMeta | string): void => {
      this.#beginning--;
      done(backup);
    };
    if (!request.isFresh) return this.#take(name, request, end);
    return this.#ports.confirm((errorText) => {
      if (errorText === null) this.#take(name, request, end);
      else end(errorText);
    });
  }

  /** Like `begin`, for the snapshot that the node already has. Returns null if it has none. */
  holdExisting(name: string, reader: BackupReader): SnapshotMeta | string | null {
    const meta = this.#ports.latest();
    if (meta === null) return null;
    return this.#hasRoom() ? this.#hold(name, meta, { reader, withSegments: true }) : TOO_MANY;
  }

  /** Calls `done` with null once this node has applied every acknowledged write, or with an error text. */
  confirm(done: (errorText: string | null) => void): void {
    this.#ports.confirm(done);
  }

  #hasRoom(): boolean {
    this.tick();
    return this.#held.size + this.#beginning < BACKUPS_MAX || this.#displace(this.#held);
  }

  #take(name: string, request: BackupRequest, done: (backup: SnapshotMeta | string) => void): void {
    this.#ports.take((answer) =>
      done(answer.ok ? this.#hold(name, answer.snapshot.meta, request) : `ERR ${answer.errorText}`),
    );
  }

  #hold(
    name: string,
    meta: SnapshotMeta,
    { reader, withSegments }: Omit<BackupRequest, "isFresh">,
  ): SnapshotMeta | string {
    const cold = this.#ports.cold.holdSnapshot();
    const { segments } = cold;
    if (segments.length > 0 && !withSegments) {
      cold.release();
      return NEEDS_SEGMENTS;
    }
    const releaseSnapshot = this.#ports.store.hold(meta);
    const release = (): void => {
      releaseSnapshot();
      cold.release();
    };
    const lastReadMs = this.#ports.monotonicMs();
    this.#held.set(name, { meta, segments, release, loaded: null, reader, lastReadMs });
    return meta;
  }

  /**
   * Reads a byte range of the snapshot and of its segments, which follow it in the order of their IDs. The result is
   * shorter only at the end of one of them. Gives an error text if the snapshot was released or is unreadable.
   */
  read(name: string, range: Range, done: (bytes: Uint8Array | string) => void): void {
    const held = this.#held.get(name);
    if (held === undefined) return done(GONE);
    held.lastReadMs = this.#ports.monotonicMs();
    let offsetBytes = range.offsetBytes - held.meta.sizeBytes;
    for (const segment of offsetBytes < 0 ? [] : held.segments) {
      if (offsetBytes < segment.sizeBytes) {
        return this.#readSegment(held, segment, { ...range, offsetBytes }, done);
      }
      offsetBytes -= segment.sizeBytes;
    }
    this.#ports.store.read(held.meta, range, (error, bytes) => {
      done(error === null ? bytes : `ERR the snapshot cannot be read: ${error.message}`);
    });
  }

  #readSegment(
    held: Held,
    segment: ColdSegment,
    { offsetBytes, lengthBytes }: Range,
    done: (bytes: Uint8Array | string) => void,
  ): void {
    const reply = (bytes: Buffer): void => {
      const end = offsetBytes + lengthBytes;
      held.loaded = end < bytes.length ? { segment, bytes } : null;
      done(bytes.subarray(offsetBytes, end));
    };
    if (held.loaded?.segment === segment) return reply(held.loaded.bytes);
    this.#ports.cold.readSegment(segment, (error, bytes) => {
      if (error === null) reply(bytes);
      else done(`ERR segment ${segment.id} cannot be read: ${error.message}`);
    });
  }

  /** Records that the client has stored this backup. Returns an error if it is not held, otherwise null. */
  markStored(name: string, nowMs: number): string | null {
    if (!this.#held.has(name)) return GONE;
    this.#lastStoredMs = nowMs;
    return null;
  }

  /** Unix time, or 0 if no backup was stored since this node started. */
  lastStoredMs(): number {
    return this.#lastStoredMs;
  }

  /** Records that the client has archived the log, and when it will do so again. Returns an error if it does not follow the log. */
  markArchived(name: string, dueMs: number): string | null {
    const follower = this.#followers.get(name);
    if (follower === undefined) return GONE;
    this.#archiveDueMs = dueMs;
    follower.keptAfter = follower.reached;
    this.#archived = { index: follower.reached, atMs: this.#ports.monotonicMs() };
    return null;
  }

  /** Unix time, or 0 if no archiver has reported to this node since it started. */
  archiveDueMs(): number {
    return this.#archiveDueMs;
  }

  /** Releases the backup. */
  end(name: string): void {
    this.#held.get(name)?.release();
    this.#held.delete(name);
    this.#followers.delete(name);
  }

  /** Registers `name` for `log`. Returns an error text or null. */
  follow(name: string, reader: BackupReader): string | null {
    this.tick();
    if (this.#followers.size >= FOLLOWERS_MAX && !this.#displace(this.#followers)) {
      return `ERR ${FOLLOWERS_MAX} clients already follow the log of this node`;
    }
    const position = { keptAfter: Infinity, reached: Infinity, cursor: null };
    this.#followers.set(name, { reader, lastReadMs: this.#ports.monotonicMs(), ...position });
    return null;
  }

  /**
   * Gives the applied entries after an index, encoded for `decodeEntries`, and empty if there are none. Null means
   * that they are no longer on disk, so a new backup is needed. A string is an error.
   */
  log(name: string, after: Index, done: (entries: Uint8Array | string | null) => void): void {
    const follower = this.#followers.get(name);
    if (follower === undefined) return done(GONE);
    follower.lastReadMs = this.#ports.monotonicMs();
    const give = (entries: readonly Entry[]): void => {
      follower.keptAfter = Math.min(follower.keptAfter, after);
      follower.reached = after;
      done(encodeEntries(this.#ports.admit(entries)));
    };
    const { cursor: previous } = follower;
    follower.cursor = null;
    const cached = this.#ports.appliedEntries(after, LOG_PART_BYTES);
    if (cached !== null) return give(cached);
    const cursor = previous?.nextIndex === after + 1 ? previous : this.#ports.logCursor(after + 1);
    return cursor.read(LOG_PART_BYTES, (error, entries) => {
      if (error !== null) return done(`ERR the log cannot be read: ${error.message}`);
      if (entries.length === 0) return done(null);
      follower.cursor = cursor;
      return give(entries);
    });
  }

  /** Clients may still ask for the log after this index. It is Infinity without such a client. */
  get neededAfter(): Index {
    const archived = this.#archived;
    const isExpected =
      archived !== null && this.#ports.monotonicMs() - archived.atMs <= ARCHIVER_ABSENT_MS_MAX;
    const indexes = Array.from(this.#followers.values(), ({ keptAfter }) => keptAfter);
    return Math.min(isExpected ? archived.index : Infinity, ...indexes);
  }

  /** Releases idle backups and log readers. */
  tick(): void {
    if (this.#held.size === 0 && this.#followers.size === 0) return;
    const oldestMs = this.#ports.monotonicMs() - BACKUP_IDLE_MS;
    for (const places of [this.#followers, this.#held]) {
      for (const [name, { lastReadMs }] of places) if (lastReadMs < oldestMs) this.end(name);
    }
  }

  /** Releases the least recently read item whose client has disconnected. Returns false if there is none. */
  #displace(places: ReadonlyMap<string, Place>): boolean {
    const [oldest] = [...places]
      .filter(([, { reader }]) => reader.hasGone())
      .toSorted(([, one], [, other]) => one.lastReadMs - other.lastReadMs);
    if (oldest !== undefined) this.end(oldest[0]);
    return oldest !== undefined;
  }
}
